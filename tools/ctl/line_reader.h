// SPDX-License-Identifier: Apache-2.0
// Splits standard input into lines, as editors on any system save them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace chronik::ctl {

class LineReader {
 public:
  // Returns the next line without its LF or CRLF, and without a byte order mark. Throws a Failure that names the cause
  // if the input cannot be read, or cannot be split into lines.
  std::optional<std::string> Next();

  int64_t number() const { return number_; }  // of the last line that Next returned
  bool at_end() const { return ended_ && start_ == buffer_.size(); }

 private:
  void ReadMore();

  std::string buffer_;
  size_t start_ = 0;  // of the next line
  bool ended_ = false;
  int64_t number_ = 0;
};

}  // namespace chronik::ctl
