// SPDX-License-Identifier: Apache-2.0
// Reads secrets from a file that an option names. No error contains any of the file's content.
#pragma once

#include <cerrno>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include <chronik/sdk/guard.h>

CHRONIK_SDK_BEGIN

// The error for a file that cannot be used; `option` is the key that names it.
inline Error UnusableFile(const std::string& option, const std::string& path, const std::string& why) {
  return {CHR_E_CONFIG, option + " = \"" + path + "\": " + why};
}

// The lines of the file that are not blank, without surrounding whitespace. Throws Error(CHR_E_CONFIG).
inline std::vector<std::string> ReadSecretLines(const std::string& option, const std::string& path) {
  constexpr size_t kFileBytesMax = 4096;
  constexpr const char* kWhitespace = " \t\r\v\f";
  std::string text(kFileBytesMax + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad()) throw UnusableFile(option, path, std::system_category().message(errno));
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() > kFileBytesMax) {
    throw UnusableFile(option, path, "the file has more than " + std::to_string(kFileBytesMax) + " bytes");
  }
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) {
    const size_t first = line.find_first_not_of(kWhitespace);
    if (first != std::string::npos) lines.push_back(line.substr(first, line.find_last_not_of(kWhitespace) - first + 1));
  }
  return lines;
}

CHRONIK_SDK_END
