// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/line_reader.h"

#include <chronik/sdk/text.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <format>
#include <string_view>
#include <system_error>
#include <utility>

#include "kernel/base/size_text.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

// Leaves room for the largest batch of a topic with default configs, as JSON.
constexpr size_t kLineBytesMax = 256 << 20;

// Both forms would be stored as records that nobody has written.
void RefuseForeignText(std::string_view first_line, bool is_whole_input) {
  if (sdk::IsUtf16(first_line)) throw Failure(kUsage, "the input is UTF-16; save it as UTF-8");
  if (is_whole_input && first_line.contains('\r'))
    throw Failure(kUsage, "the lines of the input end with CR alone; save it with LF or CRLF");
}

}  // namespace

std::optional<std::string> LineReader::Next() {
  size_t end = buffer_.find('\n', start_);
  while (end == std::string::npos && !ended_) {
    buffer_.erase(0, std::exchange(start_, 0));
    const size_t searched = buffer_.size();
    ReadMore();
    end = buffer_.find('\n', searched);
  }
  if (at_end()) return std::nullopt;
  const bool is_terminated = end != std::string::npos;
  std::string_view line = std::string_view(buffer_).substr(start_, end - start_);
  const size_t next = is_terminated ? end + 1 : buffer_.size();
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (number_ == 0) RefuseForeignText(line, !is_terminated);
  // Files that are concatenated each have their own mark.
  if (line.starts_with(sdk::kByteOrderMark)) line.remove_prefix(sdk::kByteOrderMark.size());
  start_ = next;
  ++number_;
  return std::string(line);
}

void LineReader::ReadMore() {
  std::array<char, 64 << 10> block{};
  const ssize_t size = TEMP_FAILURE_RETRY(::read(STDIN_FILENO, block.data(), block.size()));
  if (size < 0) throw Failure(kFailed, "standard input cannot be read: " + std::system_category().message(errno));
  if (buffer_.size() + static_cast<size_t>(size) > kLineBytesMax)
    throw Failure(kUsage, std::format("line {} is longer than {}", number_ + 1, SizeText(kLineBytesMax)));
  buffer_.append(block.data(), static_cast<size_t>(size));
  ended_ = size == 0;
}

}  // namespace chronik::ctl
