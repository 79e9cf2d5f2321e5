// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/source.h"

#include <chronik/sdk/secret_file.h>
#include <netdb.h>
#include <sys/random.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "kernel/base/invariant.h"
#include "kernel/base/printable.h"
#include "kernel/config/source.h"

namespace chronik::from_kafka {
namespace {

std::optional<std::string> ReadNamedFile(const std::string& path) try {
  constexpr size_t kFileBytesMax = 16 << 20;
  return sdk::ReadCredentialFile("", path, kFileBytesMax);
} catch (const sdk::Error&) {
  return std::nullopt;
}

// As Java's getCanonicalHostName: the name that the address of this machine's own name resolves back to.
std::string CanonicalHostName() {
  std::array<char, NI_MAXHOST> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return "localhost";
  addrinfo* found = nullptr;
  if (::getaddrinfo(name.data(), nullptr, nullptr, &found) != 0) return name.data();
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  // Java prefers IPv4.
  const addrinfo* address = found;
  while (address->ai_family != AF_INET && address->ai_next != nullptr) address = address->ai_next;
  if (address->ai_family != AF_INET) address = found;
  std::array<char, NI_MAXHOST> canonical{};
  const int failed =
      ::getnameinfo(address->ai_addr, address->ai_addrlen, canonical.data(), canonical.size(), nullptr, 0, 0);
  return failed == 0 ? canonical.data() : name.data();
}

}  // namespace

Result<Inputs> ReadInputs(const std::string& properties_path) {
  constexpr size_t kEntropyBytes = 32;
  config::CommandLine files;
  if (!properties_path.empty()) files.config_files = {properties_path};
  config::Inputs read = config::ReadInputs(files);
  if (!read.problems.empty()) return Error{ErrorCode::kConfig, Printable(read.problems.front())};
  Inputs inputs;
  inputs.properties_path = properties_path;
  if (!read.files.empty()) inputs.properties = std::move(read.files.front().text);
  inputs.environment = std::move(read.environment);
  inputs.host_name = &CanonicalHostName;
  inputs.read_file = &ReadNamedFile;
  inputs.entropy.resize(kEntropyBytes);
  CHRONIK_CHECK(::getentropy(inputs.entropy.data(), inputs.entropy.size()) == 0) << "the system gives no random bytes";
  return inputs;
}

}  // namespace chronik::from_kafka
