// SPDX-License-Identifier: Apache-2.0
// chronik's own records in `__consumer_offsets`, about partitions whose logs have become shorter (lost_records.h).
// Kafka's tools and earlier releases skip their kinds.
//
//   key 10000  topic_id block:i32                          value 0: [partition:i32 epoch:i32 end:i64]
//   key 10001  group topic partition:i32 epoch:i32         value 0: end:i64
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "kernel/groups/record.h"

namespace chronik::groups {

// The losses that a coordinator has applied to its groups, for a block of a topic's partitions.
struct AppliedLossesRecord {
  static constexpr int32_t kBlockPartitions = 64;
  struct Key {
    TopicId topic;
    int32_t block = 0;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Loss {
    int32_t partition = 0;
    int32_t epoch = 0;
    Offset end = {};
  };
  Key key;
  std::vector<Loss> losses;  // oldest first; empty: a tombstone
};

// Lowers the offsets that open transactions hold at this point of the log. An OffsetRecord would not wait for their
// end. The epoch is in the key so that compaction keeps the record of each loss.
struct PendingLimitRecord {
  OffsetKey key;
  int32_t epoch = 0;
  Offset end;
};

using LossRecord = std::variant<AppliedLossesRecord, PendingLimitRecord>;

EncodedRecord EncodeLossRecord(const LossRecord& record);
// Empty for a record of another kind. kCorrupt, kUnsupportedVersion.
Result<std::optional<LossRecord>> DecodeLossRecord(ByteView key, std::optional<ByteView> value);

}  // namespace chronik::groups
