// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/sealed_json.h"

#include <array>
#include <cstdio>
#include <string_view>

#include "kernel/base/bytes.h"
#include "kernel/base/crc32c.h"

namespace chronik::main {
namespace {

constexpr std::string_view kChecksumPrefix = "crc32c:";
constexpr size_t kChecksumDigits = 8;
constexpr size_t kCorrectedBytesMax = 16 << 10;  // the search takes quadratic time

// npos if the text has no room for a checksum.
size_t FindDigits(const std::string& text) {
  const size_t at = text.find(kChecksumPrefix);
  const bool fits = at != std::string::npos && at + kChecksumPrefix.size() + kChecksumDigits <= text.size();
  return fits ? at + kChecksumPrefix.size() : std::string::npos;
}

bool IsSealed(const std::string& text) { return FindDigits(text) != std::string::npos && Seal(text) == text; }

}  // namespace

std::string Seal(std::string text) {
  const size_t at = FindDigits(text);
  if (at == std::string::npos) return text;
  text.replace(at, kChecksumDigits, kChecksumDigits, '0');
  std::array<char, kChecksumDigits + 1> digits{};
  static_cast<void>(std::snprintf(digits.data(), digits.size(), "%08x", Crc32c(AsBytes(text))));
  return text.replace(at, kChecksumDigits, digits.data());
}

std::optional<std::string> WithoutFlippedBit(std::string text) {
  if (text.size() > kCorrectedBytesMax || IsSealed(text)) return std::nullopt;
  for (char& byte : text) {
    const char original = byte;
    for (unsigned bit = 0; bit < 8; ++bit) {
      byte = static_cast<char>(static_cast<unsigned char>(original) ^ (1U << bit));
      if (IsSealed(text)) return text;
    }
    byte = original;
  }
  return std::nullopt;
}

}  // namespace chronik::main
