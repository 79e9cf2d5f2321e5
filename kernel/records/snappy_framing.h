// SPDX-License-Identifier: Apache-2.0
// Snappy as Kafka clients write it: one raw block (librdkafka, Go clients), or blocks in the framing of the xerial
// snappy-java library: 8 bytes of magic, int32 version, int32 oldest compatible version, then per block an int32 length
// and the block; integers are big-endian.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/records/decoder.h"

namespace chronik::records {

// See Decoder::Open.
Result<std::unique_ptr<Decoder>> OpenSnappyDecoder(ByteView compressed, size_t max_block_bytes);
std::vector<uint8_t> SnappyCompressRaw(ByteView plain);
std::vector<uint8_t> SnappyCompressXerial(ByteView plain);
// Appends blocks, and the header before them if `out` is empty.
void AppendSnappyXerial(ByteView plain, std::vector<uint8_t>& out);

}  // namespace chronik::records
