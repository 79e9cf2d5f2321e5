// SPDX-License-Identifier: Apache-2.0
// Bytes that are also a range of an open file, so that a socket can take them from the page cache without a copy.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/base/bytes.h"

namespace chronik {

struct FileLocation {
  int fd = -1;
  uint64_t position = 0;

  friend bool operator==(const FileLocation&, const FileLocation&) = default;
};

// The same bytes, whose copies and slices know their location. The descriptor must stay open while `bytes` live.
Bytes WithLocation(Bytes bytes, FileLocation location);

// The location of the first byte, if `bytes` stem from WithLocation.
std::optional<FileLocation> LocationOf(const Bytes& bytes);

}  // namespace chronik
