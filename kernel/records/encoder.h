// SPDX-License-Identifier: Apache-2.0
// Compresses a batch payload that is written piece by piece. Up to kHeldBytesMax it is compressed in one call, which
// puts its size into a zstd frame: some clients need that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/function.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"

namespace chronik::records {

class Encoder {
 public:
  // `level` as for Compress. Errors: kRecordTooLarge once the output exceeds `max_bytes`; kInternal.
  Encoder(Codec codec, std::optional<int> level, size_t max_bytes)
      : codec_(codec), level_(level), max_bytes_(max_bytes) {}

  Status Write(ByteView plain);
  Result<std::vector<uint8_t>> Finish() &&;

 private:
  Status Flush(bool last);

  const Codec codec_;
  const std::optional<int> level_;
  const size_t max_bytes_;
  std::vector<uint8_t> plain_;
  std::vector<uint8_t> out_;
  // Appends to `out`, and returns false if the library fails. Null until plain_ has been full.
  UniqueFunction<bool(ByteView plain, bool last, std::vector<uint8_t>& out)> stream_;
};

}  // namespace chronik::records
