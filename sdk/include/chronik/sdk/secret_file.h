// SPDX-License-Identifier: Apache-2.0
// Reads secrets from a file that an option names, as editors and configuration managers save it. The functions throw
// Error(CHR_E_CONFIG). No error contains any of the file's content.
#pragma once

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include <chronik/sdk/guard.h>
#include <chronik/sdk/text.h>

CHRONIK_SDK_BEGIN

// The error for a file that cannot be used; `option` is the key that names it.
inline Error UnusableFile(const std::string& option, const std::string& path, const std::string& why) {
  return {CHR_E_CONFIG, option + " = \"" + path + "\": " + why};
}

inline std::string ReadCredentialFile(const std::string& option, const std::string& path, size_t bytes_max = 64 << 10) {
  std::ifstream file(path, std::ios::binary);
  std::string bytes;
  for (std::array<char, 4096> block{}; file && bytes.size() <= bytes_max;) {
    file.read(block.data(), block.size());
    bytes.append(block.data(), static_cast<size_t>(file.gcount()));
  }
  if (!file.is_open() || file.bad()) throw UnusableFile(option, path, std::system_category().message(errno));
  if (bytes.size() > bytes_max)
    throw UnusableFile(option, path, "the file has more than " + std::to_string(bytes_max) + " bytes");
  return bytes;
}

// The text of a file, as PlainText returns it.
inline std::string ReadTextFile(const std::string& option, const std::string& path, size_t bytes_max = 64 << 10,
                                Encoding encoding = Encoding::kUtf8) {
  const std::string bytes = ReadCredentialFile(option, path, bytes_max);
  try {
    return PlainText(bytes, encoding);
  } catch (const Error& error) {
    throw UnusableFile(option, path, error.what());
  }
}

// The bytes of a file that may be binary, such as a key, with their byte order mark.
inline std::string ReadKeyFile(const std::string& option, const std::string& path, size_t bytes_max) {
  std::string bytes = ReadCredentialFile(option, path, bytes_max);
  if (IsUtf16(bytes)) throw UnusableFile(option, path, "the text is UTF-16; save it as UTF-8");
  return bytes;
}

// The lines that are not blank, without the surrounding characters that are in `trimmed`.
inline std::vector<std::string> FilledLines(const std::string& text, const char* trimmed = " \t\r\v\f") {
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) {
    if (line.find_first_not_of(" \t\r\v\f") == std::string::npos) continue;
    const size_t first = line.find_first_not_of(trimmed);
    lines.push_back(line.substr(first, line.find_last_not_of(trimmed) - first + 1));
  }
  return lines;
}

// A secret may begin with '#', so such lines are comments only beside a line that looks less like one.
inline std::vector<std::string> WithoutComments(std::vector<std::string> lines) {
  for (const std::string_view mark : {"#", "# "}) {
    const auto is_comment = [mark](const std::string& line) { return line == "#" || line.starts_with(mark); };
    if (!std::ranges::all_of(lines, is_comment)) std::erase_if(lines, is_comment);
  }
  return lines;
}

// The only password or token in the file.
inline std::string ReadSecret(const std::string& option, const std::string& path) {
  const std::vector<std::string> lines = WithoutComments(FilledLines(ReadTextFile(option, path)));
  if (lines.empty()) throw UnusableFile(option, path, "the file must have one line, and is empty");
  if (lines.size() > 1)
    throw UnusableFile(option, path, "the file must have one line, and has " + std::to_string(lines.size()));
  return lines.front();
}

// The lines of the file that are not blank, without surrounding whitespace, but with comments and a byte order mark.
inline std::vector<std::string> ReadSecretLines(const std::string& option, const std::string& path) {
  constexpr size_t kFileBytesMax = 4096;
  return FilledLines(ReadKeyFile(option, path, kFileBytesMax));
}

CHRONIK_SDK_END
