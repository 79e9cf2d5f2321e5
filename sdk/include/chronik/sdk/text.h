// SPDX-License-Identifier: Apache-2.0
// The encoding of the text files that people write: UTF-8, with or without a byte order mark.
#pragma once

#include <algorithm>
#include <cwchar>
#include <locale>
#include <string>
#include <string_view>

#include <chronik/sdk/guard.h>

CHRONIK_SDK_BEGIN

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

enum class Encoding {
  kUtf8,
  kUtf8OrLatin1,  // for the files of Java, whose bytes are passed on as they are
};

// Windows PowerShell's `>` writes UTF-16. For input that may be binary, this is the only check.
inline bool IsUtf16(std::string_view bytes) { return bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF"); }

// The text without its byte order mark. Throws Error(CHR_E_CONFIG), which contains none of the text.
inline std::string PlainText(std::string_view bytes, Encoding encoding = Encoding::kUtf8) {
  if (IsUtf16(bytes)) throw Error(CHR_E_CONFIG, "the text is UTF-16; save it as UTF-8");
  if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  const auto refusal = [bytes](size_t at, const std::string& what) {
    const auto line = std::ranges::count(bytes.substr(0, at), '\n') + 1;
    return Error(CHR_E_CONFIG, "line " + std::to_string(line) + " " + what + "; save it as UTF-8");
  };
  // UTF-16 without a mark is valid UTF-8, and has a NUL in each ASCII character.
  if (const size_t nul = bytes.find('\0'); nul != std::string_view::npos) throw refusal(nul, "contains a NUL byte");
  if (encoding == Encoding::kUtf8) {
    // The standard library's decoder, so that a plugin needs no other.
    const auto& decoder = std::use_facet<std::codecvt<char32_t, char8_t, std::mbstate_t>>(std::locale::classic());
    const auto* const begin = reinterpret_cast<const char8_t*>(bytes.data());
    std::mbstate_t state{};
    const auto valid = static_cast<size_t>(decoder.length(state, begin, begin + bytes.size(), bytes.size()));
    if (valid < bytes.size()) throw refusal(valid, "is not UTF-8");
  }
  return std::string(bytes);
}

CHRONIK_SDK_END
