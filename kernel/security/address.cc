// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/address.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

namespace chronik::security {
namespace {

constexpr unsigned kAddressBits = 128;
constexpr std::array<uint8_t, 12> kIpv4Prefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

using IpBytes = std::array<uint8_t, kAddressBits / 8>;  // IPv4 follows kIpv4Prefix

struct IpNetwork {
  IpBytes address;
  unsigned bits;
};

std::optional<IpBytes> ParseIp(std::string_view text) {
  if (text.contains('\0')) return std::nullopt;
  const std::string terminated(text.substr(0, text.find('%')));  // without the zone of a link-local address
  IpBytes bytes{};
  std::ranges::copy(kIpv4Prefix, bytes.begin());
  if (::inet_pton(AF_INET, terminated.c_str(), &bytes[kIpv4Prefix.size()]) == 1) return bytes;
  if (::inet_pton(AF_INET6, terminated.c_str(), bytes.data()) == 1) return bytes;
  return std::nullopt;
}

std::optional<IpNetwork> ParseNetwork(std::string_view text) {
  const size_t slash = text.find('/');
  const std::optional<IpBytes> address = ParseIp(text.substr(0, slash));
  if (!address) return std::nullopt;
  if (slash == std::string_view::npos) return IpNetwork{*address, kAddressBits};
  const unsigned most = text.contains(':') ? kAddressBits : 32;
  unsigned bits = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data() + slash + 1, end, bits);
  if (parsed.ec != std::errc() || parsed.ptr != end || bits > most) return std::nullopt;
  return IpNetwork{*address, kAddressBits - most + bits};
}

}  // namespace

std::optional<std::string> CanonicalAddress(std::string_view text) {
  const std::optional<IpBytes> bytes = ParseIp(text);
  if (!bytes) return std::nullopt;
  const bool ipv4 = std::equal(kIpv4Prefix.begin(), kIpv4Prefix.end(), bytes->begin());
  std::array<char, INET6_ADDRSTRLEN> out{};
  ::inet_ntop(ipv4 ? AF_INET : AF_INET6, &(*bytes)[ipv4 ? kIpv4Prefix.size() : 0], out.data(), out.size());
  return out.data();
}

bool IsHostPattern(std::string_view text) { return text == "*" || ParseNetwork(text).has_value(); }

bool HostCovers(std::string_view pattern, std::string_view address) {
  if (pattern == "*" || pattern == address) return true;
  const std::optional<IpNetwork> network = ParseNetwork(pattern);
  const std::optional<IpBytes> bytes = ParseIp(address);
  if (!network || !bytes) return false;
  const unsigned whole = network->bits / 8;
  const unsigned rest = network->bits % 8;
  if (!std::equal(bytes->begin(), bytes->begin() + whole, network->address.begin())) return false;
  return rest == 0 || ((*bytes)[whole] ^ network->address[whole]) >> (8 - rest) == 0;
}

}  // namespace chronik::security
