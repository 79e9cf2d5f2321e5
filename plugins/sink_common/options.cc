// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/options.h"

#include <chronik/sdk/guard.h>
#include <chronik/sdk/url.h>

#include "plugins/sink_common/upload.h"

namespace chronik_sink_common {

chronik::sdk::ObjectStore::Limits LimitsOf(const chronik::sdk::Host& host) {
  const auto option = [&host](const char* key) { return static_cast<size_t>(host.GetInt(key)); };
  return {.threads = option("threads"),
          .open_puts = option("open_puts"),
          .object_bytes = option("part_bytes") * kPartsMax - chronik::sdk::ObjectTrailer::kSize,
          .read_bytes = option("read_bytes")};
}

void ValidatePrefix(std::string_view prefix) {
  constexpr size_t kPrefixMax = 400;  // a name may have 1024 bytes, of which the host uses up to 512
  constexpr const char* kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/";
  if (prefix.size() > kPrefixMax || prefix.starts_with('/') || prefix.find("//") != std::string_view::npos ||
      prefix.find_first_not_of(kAllowed) != std::string_view::npos) {
    throw chronik::sdk::Error(CHR_E_CONFIG,
                              "prefix: " + chronik::sdk::QuoteUrl(prefix) +
                                  " must be at most 400 characters of A-Z, a-z, 0-9, '._-' and '/' between parts");
  }
}

}  // namespace chronik_sink_common
