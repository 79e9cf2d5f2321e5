// SPDX-License-Identifier: Apache-2.0
// Retention of a partition whose older records exist only in the archive. It advances by whole chunks.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "kernel/archive/manifest.h"

namespace chronik::archive {

// A replica's log.
struct LocalLog {
  LogIndex first_index;
  Offset first_offset;
  uint64_t bytes = 0;
  bool has_tier = false;  // readable records precede it
};

// The chunks that hold the offsets from `from` up to the local log. Empty if the archive does not reach that log.
std::span<const Chunk> RemoteChunks(const Manifest& manifest, Offset from, Offset first_local_offset);

// The first entry that has to stay on disk under local.retention.*. A negative `bytes` is no limit. Only entries of
// verified chunks may go.
LogIndex FirstLocalIndex(const Manifest& manifest, const LocalLog& log, int64_t bytes, int64_t oldest_timestamp);

// The first offset that has to stay under retention.bytes, if `remote` is followed by `log`. At most log.first_offset.
Offset RetainedStart(std::span<const Chunk> remote, const LocalLog& log, uint64_t bytes);

}  // namespace chronik::archive
