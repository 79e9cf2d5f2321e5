// SPDX-License-Identifier: Apache-2.0
// The body of a kLogStart entry: from which offset on a partition's records are there. DeleteRecords and retention are
// decided by the leader and carried out by every replica when the entry is committed.
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"

namespace chronik::partition {

// version:u8 = 1, offset:i64 little-endian.
inline constexpr size_t kLogStartBytes = 1 + sizeof(int64_t);
Bytes EncodeLogStart(Offset offset);
// kCorrupt, kUnsupportedVersion.
Result<Offset> DecodeLogStart(ByteView body);

}  // namespace chronik::partition
