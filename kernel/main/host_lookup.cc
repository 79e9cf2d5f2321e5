// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/host_lookup.h"

#include <netdb.h>

#include <array>
#include <memory>

#include "kernel/security/address.h"

namespace chronik::main {

std::optional<std::string> LookUpHost(const std::string& host) {
  addrinfo* first = nullptr;
  if (host.contains('\0') || ::getaddrinfo(host.c_str(), nullptr, nullptr, &first) != 0 || first == nullptr)
    return std::nullopt;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(first, &::freeaddrinfo);
  const addrinfo* chosen = first;
  while (chosen != nullptr && chosen->ai_family != AF_INET) chosen = chosen->ai_next;
  if (chosen == nullptr) chosen = first;
  std::array<char, NI_MAXHOST> text{};
  if (::getnameinfo(chosen->ai_addr, chosen->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0)
    return std::nullopt;
  return security::CanonicalAddress(text.data());
}

}  // namespace chronik::main
