// SPDX-License-Identifier: Apache-2.0
// Batches of idempotent producers that were refused a moment ago. A client has several under way: where the first is
// refused and the second finds the partition ready, nothing in the log of a producer that is not known there tells that
// one is missing. Kafka takes the second, and then librdkafka reports the first as written, as a sequence has no gaps.
//
// What was refused for the moment is sent again, in order. So a gap may close, until the batch behind it comes again
// first: then the client has given up the one before.
//
// Of one shard, whose thread alone uses it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"

namespace chronik::partition {

// By whom and as which one a batch was sent.
struct SentBatch {
  static SentBatch Of(ByteView records);  // without a producer if there is none, or no batch

  ProducerId producer{-1};
  int32_t sequence = -1;  // the first
  int16_t epoch = -1;
};

// Before a batch, to all that is known of those that were refused.
enum class SequenceGap { kNone, kMayClose, kStays, kRefusedForGood };

class RefusedBatches {
 public:
  // How long a batch may have been under way behind the one that was refused: more than clients wait for an answer.
  static constexpr std::chrono::seconds kRemembered{60};

  void Note(GroupId group, const SentBatch& batch, ErrorCode why, Instant now);
  // Of refused ones with the same producer and epoch and a lower sequence; they may have come since.
  SequenceGap GapBefore(GroupId group, const SentBatch& batch, Instant now) const;
  // Whether this batch was refused with a retriable error, and is the oldest of its producer that was refused.
  bool IsRetryOfOldest(GroupId group, const SentBatch& batch, Instant now) const;

 private:
  static constexpr size_t kMax = 10000;
  static constexpr int32_t kFinal = INT32_MAX;
  struct Refused {
    int16_t epoch = -1;
    int32_t lowest = -1;  // sequence
    int32_t newest = -1;  // of the last that was refused; kFinal if that will not come again
  };
  using ByProducer = std::map<std::pair<GroupId, ProducerId>, Refused>;
  // Two of them, so that the oldest are forgotten without looking for them.
  struct Generation {
    ByProducer refused;
    Instant first{};
    Instant last{};
  };

  const Refused* Find(GroupId group, const SentBatch& batch, Instant now) const;

  Generation young_;
  Generation old_;
};

}  // namespace chronik::partition
