// SPDX-License-Identifier: Apache-2.0
// A batch in another codec than its sender chose (topic config compression.type).
#pragma once

#include <cstddef>
#include <optional>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"
#include "kernel/records/compression.h"

namespace chronik::records {

// The same batch, its records unchanged, with `codec`; a copy with a right CRC. `level` is lowered for large batches,
// so that one takes 50 ms at most, about: others wait meanwhile. Errors as Decompress; kRecordTooLarge also if the
// new payload exceeds `max_bytes`.
Result<Bytes> Recompress(BatchView batch, Codec codec, std::optional<int> level, size_t max_bytes);

}  // namespace chronik::records
