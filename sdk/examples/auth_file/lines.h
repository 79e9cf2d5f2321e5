// SPDX-License-Identifier: Apache-2.0
// The syntax that both files share: lines of words, empty lines, and lines that begin with '#'.
#pragma once

#include <chronik/sdk/secret_file.h>

#include <iterator>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

namespace auth_file {

namespace sdk = chronik::sdk;

using Words = std::vector<std::string>;

// Calls `parse(words)` for each line. It throws std::invalid_argument to refuse the line, and this function then throws
// sdk::Error with the line's number. `option` is the key that names the file.
template <class Parse>
void ReadLines(const std::string& option, const std::string& path, Parse parse) {
  if (path.empty()) throw sdk::Error(CHR_E_CONFIG, "the option " + option + " is not set");
  std::istringstream in;
  try {
    in.str(sdk::ReadTextFile(option, path, size_t{1} << 30));
  } catch (const sdk::Error& e) {
    throw sdk::Error(CHR_E_CONFIG, std::string("cannot read ") + e.what());
  }
  std::string line;
  for (int number = 1; std::getline(in, line); ++number) {
    std::istringstream stream(sdk::PlainText(line));  // files that `cat` has joined each have a byte order mark
    const Words words(std::istream_iterator<std::string>(stream), {});
    if (words.empty() || words[0].starts_with('#')) continue;
    try {
      parse(words);
    } catch (const std::invalid_argument& e) {
      throw sdk::Error(CHR_E_CONFIG, path + ":" + std::to_string(number) + ": " + e.what());
    }
  }
}

}  // namespace auth_file
