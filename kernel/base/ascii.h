// SPDX-License-Identifier: Apache-2.0
// The case and the blanks of names and settings. Only ASCII counts, whatever the locale.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace chronik {

constexpr char LowerLetter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
constexpr char UpperLetter(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }

inline std::string ToLower(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(), LowerLetter);
  return lower;
}

inline std::string ToUpper(std::string_view text) {
  std::string upper(text);
  std::ranges::transform(upper, upper.begin(), UpperLetter);
  return upper;
}

constexpr bool EqualsIgnoringCase(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, LowerLetter, LowerLetter);
}

constexpr std::string_view TrimIf(std::string_view text, bool (*is_blank)(char)) {
  const std::string_view rest(std::ranges::find_if_not(text, is_blank), text.end());
  return {rest.begin(), std::ranges::find_if_not(rest.rbegin(), rest.rend(), is_blank).base()};
}

// Removes spaces, tabs and line ends at both ends.
constexpr std::string_view Trim(std::string_view text) {
  return TrimIf(text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
}

}  // namespace chronik
