// SPDX-License-Identifier: Apache-2.0
// Quotes names and paths in the commands that a message suggests, so that they can be pasted into a shell.
#pragma once

#include <string>
#include <string_view>

#include "kernel/base/printable.h"

namespace chronik {

// Returns one word that a POSIX shell reads as `text`. Printable leaves the word as it is.
inline std::string ShellWord(std::string_view text) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=.,:/@";
  // zsh expands a leading '='.
  if (!text.empty() && text.front() != '=' && text.find_first_not_of(kPlain) == std::string_view::npos)
    return std::string(text);
  const bool needs_escapes = Printable(text) != text;
  std::string word;
  for (const char c : text) {
    if (needs_escapes && (c == '\'' || c == '\\')) word += '\\';
    word += !needs_escapes && c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  return needs_escapes ? "$'" + Printable(word) + "'" : "'" + word + "'";
}

// For the last argument of a command, which must not be taken for an option.
inline std::string ShellOperand(std::string_view text) {
  return (text.starts_with('-') ? "-- " : "") + ShellWord(text);
}

}  // namespace chronik
