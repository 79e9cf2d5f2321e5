// SPDX-License-Identifier: Apache-2.0
// Where the copy of a promoted topic ended, as its hidden configs store it.
//
// A failback reads the cuts of its source. The topic that the source was copied from is then "left behind": it gets
// another name, and is the seed of a new copy. A committed log is never truncated, so it could not go on in place.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/base/wire.h"
#include "kernel/metadata/command.h"

namespace chronik::metadata {

// DescribeConfigs for this name returns a topic's hidden link configs.
inline constexpr const char* kOriginConfig = "link.origin";
inline constexpr const char* kLeftBehindConfig = "link.left.by";  // the link
// The id and the new name of the topic that a copy replaces. A CreateTopic with these configs and the cuts does both
// steps at once, so that the name is never without a topic.
inline constexpr const char* kSeedConfig = "link.seed";
inline constexpr const char* kSeedNameConfig = "link.seed.name";

struct Cut {
  Offset stable{0};         // from here on, the copy lacks records or the outcome of their transactions
  Offset end{0};            // both logs have the same batches before it
  uint32_t last_batch = 0;  // the link::Fingerprint of the last of them; 0: no seed
  friend bool operator==(const Cut&, const Cut&) = default;
};

// One cut for each partition. None if they are not stored, or malformed.
std::vector<Cut> CutsOf(const ConfigMap& configs);
ConfigMap ConfigsOfCuts(const std::vector<Cut>& cuts);

void PutCut(WireWriter* out, const Cut& cut);
Cut TakeCut(WireReader* in);

}  // namespace chronik::metadata
