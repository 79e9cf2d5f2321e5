// SPDX-License-Identifier: Apache-2.0
// The body of a kFreeze entry: the attempt to delete the topic (metadata/deletion_attempt.h) for which the partition
// stops taking records.
#pragma once

#include <cstddef>
#include <cstdint>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"

namespace chronik::partition {

// version:u8 = 1, attempt:u64le, from 1 to INT64_MAX.
inline constexpr size_t kFreezeBytes = 1 + sizeof(uint64_t);
Bytes EncodeFreeze(uint64_t attempt);
// kCorrupt, kUnsupportedVersion.
Result<uint64_t> DecodeFreeze(ByteView body);

}  // namespace chronik::partition
