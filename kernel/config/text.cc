// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/text.h"

#include "kernel/base/utf8.h"

namespace chronik::config {

Status CheckText(std::string_view text) {
  if (text.contains('\0')) return Error{ErrorCode::kConfig, "must not hold a NUL character"};
  return IsUtf8(text) ? Status() : Error{ErrorCode::kConfig, "is not UTF-8"};
}

std::string ToLower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

std::string_view Trim(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  const size_t first = text.find_first_not_of(kSpace);
  return first == std::string_view::npos ? "" : text.substr(first, text.find_last_not_of(kSpace) + 1 - first);
}

}  // namespace chronik::config
