// SPDX-License-Identifier: Apache-2.0
// Decides what is left of a frame's body that fails a checksum. FORMAT.md, "Damage in a frame", has the rules.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "plugins/log_wal/format.h"

namespace chronik_log_wal {

// Up to this size, other damage to a payload passes for one flipped bit less than twice in a million times.
inline constexpr size_t kCorrectedPayloadBytesMax = 1024;

struct Salvage {
  std::vector<Record> records;  // all of the frame's; entries and checkpoints say whether they are damaged
  size_t corrected_bits = 0;
  size_t damaged_payloads = 0;
  bool may_be_torn = false;  // an unfinished write explains a damaged payload
};

// Corrects bits in `body`, which is not shared yet. Nothing if the records themselves are lost, not just payloads.
std::optional<Salvage> SalvageFrameBody(const FrameHeader& header, Buffer& body);

}  // namespace chronik_log_wal
