// SPDX-License-Identifier: Apache-2.0
// Helpers for the buffer sequences of partial socket writes.
#pragma once

#include <boost/asio/buffer.hpp>
#include <cstddef>
#include <span>

namespace chronik::server {

// Returns `parts` without their first `bytes`. Modifies the part in which the rest begins.
inline std::span<boost::asio::const_buffer> SkipBytes(std::span<boost::asio::const_buffer> parts, size_t bytes) {
  for (; !parts.empty() && parts.front().size() <= bytes; parts = parts.subspan(1)) bytes -= parts.front().size();
  if (!parts.empty()) parts.front() += bytes;
  return parts;
}

}  // namespace chronik::server
