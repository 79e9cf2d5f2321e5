// SPDX-License-Identifier: Apache-2.0
// The metrics in a push. Pure.
#pragma once

#include <cstdint>

#include "kernel/base/bytes.h"
#include "kernel/protocol/errors.h"

namespace chronik::telemetry {

inline constexpr int32_t kPayloadBytesMax = 1 << 20;  // Kafka's telemetry.max.bytes; also after decompression

struct Payload {
  protocol::KafkaError error = protocol::KafkaError::kNone;
  Bytes otlp = {};  // shares no memory with the request
};

// Decompresses it, and checks the protobuf framing down to the fields of each metric.
Payload Unpack(int8_t compression, ByteView pushed);

}  // namespace chronik::telemetry
