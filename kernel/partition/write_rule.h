// SPDX-License-Identifier: Apache-2.0
// Lets a feature judge the batches that clients write to a topic with a validator. It sees only well-formed batches,
// and never the retry of a stored one.
#pragma once

#include <optional>
#include <vector>

#include "kernel/model/data_requests.h"
#include "kernel/partition/partition_context.h"
#include "kernel/records/validate.h"

namespace chronik::partition {

class WriteRule {
 public:
  struct Write {
    const PartitionContext& partition;
    const model::Sender& sender;
    model::Acks acks;
    Duration waited;                   // since the batch was held; zero at first
    records::RecordIterator* records;  // null if they are too large to be held in memory
  };
  // The default accepts.
  struct Verdict {
    bool wait = false;  // the batch is held, and the rule is asked again soon; it must decide in the end
    std::optional<Error> refusal = {};
    std::vector<records::BadRecord> bad_records = {};
  };

  virtual ~WriteRule() = default;
  // On the partition's shard; does not block.
  virtual Verdict Check(const Write& write) = 0;
};

}  // namespace chronik::partition
