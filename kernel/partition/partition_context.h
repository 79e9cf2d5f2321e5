// SPDX-License-Identifier: Apache-2.0
// What all parts of one partition share. Shard thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <format>
#include <memory>
#include <optional>
#include <string>

#include "kernel/metadata/topic_config.h"
#include "kernel/partition/agreed_clock.h"
#include "kernel/partition/partition_events.h"
#include "kernel/partition/partition_state.h"
#include "kernel/partition/raft_metrics.h"
#include "kernel/partition/retention_state.h"
#include "kernel/replica/replica.h"

namespace chronik::partition {

struct PartitionContext {
  std::string name() const { return std::format("{}-{}", topic, ref.partition.value); }
  Offset log_start_offset() const { return state.FirstReadable(replica.first_offset()); }
  // Where the oldest open transaction begins, even if DeleteRecords has taken that; else the high watermark.
  Offset first_undecided_offset() const {
    return state.producers().transactions().LastStableOffset(replica.high_watermark());
  }
  Offset last_stable_offset() const { return std::max(state.log_start(), first_undecided_offset()); }
  // The time by which things expire.
  WallTime AgreedNow() const { return agreed_clock != nullptr ? agreed_clock->Now(executor) : executor.WallNow(); }
  TopicTraffic& traffic() { return *(topic_traffic ? topic_traffic : topic_traffic = metrics.traffic().Of(topic)); }

  Executor& executor;
  PartitionEvents& events;
  RaftMetrics& metrics;
  replica::Replica& replica;  // constructed after the parts
  const model::PartitionRef ref;
  std::string topic;
  metadata::TopicSettings settings;
  PartitionState state;
  RetentionState retention = {};
  const AgreedClock* agreed_clock = nullptr;
  std::shared_ptr<TopicTraffic> topic_traffic =
      nullptr;                // from the first client on, so that idle topics have no series
  uint64_t client_bytes = 0;  // written and read at this leader since the balancer's last sample
  uint64_t produced_bytes = 0;
  uint64_t fetched_bytes = 0;
  Instant frozen_until = Instant::min();   // it takes no records while its last nodes stop
  std::optional<LogLoss> found_loss = {};  // at an election of this replica; the state may not have it
  PartitionSeries elections{metrics.elections(), topic, ref.partition};
  PartitionSeries snapshots{metrics.snapshots(), topic, ref.partition};  // taken or installed
  PartitionSeries installs{metrics.installs(), topic, ref.partition};
};

}  // namespace chronik::partition
