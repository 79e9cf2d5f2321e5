// SPDX-License-Identifier: Apache-2.0
// Splits a response into the pieces that one system call each can send: from memory, or from a file with sendfile.
#pragma once

#include <boost/asio/buffer.hpp>
#include <cstddef>
#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/file_bytes.h"

namespace chronik::server {

// A shorter range of a file is copied, which costs less than a system call and a TCP segment of its own.
inline constexpr size_t kSendfileBytesMin = 64 << 10;

struct SendPiece {
  std::vector<boost::asio::const_buffer> parts;
  size_t size = 0;
  std::optional<FileLocation> file;  // where the same bytes lie back to back
};

// The pieces of `response` behind its first `sent` bytes. They borrow from it. Without `from_files` there is at most
// one.
std::vector<SendPiece> SplitForSending(const ByteChain& response, size_t sent, bool from_files);

}  // namespace chronik::server
