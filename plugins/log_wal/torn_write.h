// SPDX-License-Identifier: Apache-2.0
// Tells a write that never finished from one that was damaged afterwards. A power cut leaves each sector old or new, so
// it explains only wrong bytes in sectors that may still be old. FORMAT.md, "Dropped commits", has the rules. Pure.
#pragma once

#include <cstdint>
#include <span>

#include "plugins/log_wal/format.h"

namespace chronik_log_wal {

// From best to worst.
enum class WriteState : uint8_t {
  kSound,
  kTorn,     // no operation has completed by it
  kDamaged,  // its operations may have completed
};

// Of a frame that has no valid header, by its first sector.
WriteState JudgeHeader(const FileHeader& file, std::span<const uint8_t> sector);
// Of a frame whose body fails a checksum.
WriteState JudgeBody(const FileHeader& file, const FrameHeader& header, const Buffer& body);
// Of a payload that fails its checksum, and was written at `position` behind the end of a segment.
WriteState JudgePayload(std::span<const uint8_t> payload, uint64_t position);

}  // namespace chronik_log_wal
