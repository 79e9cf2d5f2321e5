// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/redaction.h"

#include <algorithm>

#include "plugins/sink_common/http_client.h"

namespace chronik_sink_common {
namespace {

constexpr const char* kRedacted = "[redacted]";
constexpr size_t kRedactedTextBytesMax = 1024;
// Matching fragments also catches a secret that the server truncated or wrapped.
constexpr size_t kFragmentBytes = 12;

void MarkSecret(std::string_view text, std::string_view secret, std::vector<bool>* hidden) {
  const size_t width = std::min(secret.size(), kFragmentBytes);
  for (size_t at = 0; width > 0 && at + width <= text.size(); ++at) {
    if (secret.find(text.substr(at, width)) == std::string_view::npos) continue;
    std::fill_n(hidden->begin() + static_cast<ptrdiff_t>(at), width, true);
  }
}

void MarkUserInfo(std::string_view text, std::vector<bool>* hidden) {
  for (size_t at = text.find("://"); at != std::string_view::npos; at = text.find("://", at + 1)) {
    const size_t begin = at + 3;
    const size_t length = text.substr(begin, text.find(' ', begin) - begin).rfind('@');
    if (length != std::string_view::npos) std::fill_n(hidden->begin() + static_cast<ptrdiff_t>(begin), length, true);
  }
}

}  // namespace

std::string Redact(std::string_view text, const std::vector<std::string>& secrets) {
  // The margin lets a secret that straddles the limit be recognized.
  text = text.substr(0, 2 * kRedactedTextBytesMax);
  std::vector<bool> hidden(text.size());
  MarkUserInfo(text, &hidden);
  for (const std::string& secret : secrets) {
    MarkSecret(text, secret, &hidden);
    MarkSecret(text, PercentEncode(secret), &hidden);
  }
  std::string result;
  for (size_t i = 0; i < std::min(text.size(), kRedactedTextBytesMax); ++i) {
    if (!hidden[i]) {
      result += static_cast<unsigned char>(text[i]) < ' ' ? ' ' : text[i];
    } else if (i == 0 || !hidden[i - 1]) {
      result += kRedacted;
    }
  }
  return result;
}

}  // namespace chronik_sink_common
