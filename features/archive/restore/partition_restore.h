// SPDX-License-Identifier: Apache-2.0
// Restores one partition: its archived entries, then what ends them cleanly, and the checkpoint that follows from both.
#pragma once

#include <set>
#include <string>

#include "features/archive/restore/group_offsets.h"
#include "features/archive/restore/log_writer.h"
#include "features/archive/restore/restore.h"
#include "kernel/metadata/link_phase.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::restore {

struct PartitionSource {
  Catalog& catalog;
  std::string cluster_id;
  GroupId group;
  bool tiered = false;              // the chunks stay where they are, and the local log begins behind them
  GroupOffsets* offsets = nullptr;  // for a partition of __consumer_offsets
  metadata::LinkPhase link = metadata::LinkPhase::kNone;
  const metadata::TopicSettings* segment_limits = nullptr;  // null if the cluster version has no segments
  std::set<Offset> undone = {};                             // see Cut
  std::string topic = {};
};

// The result lacks the partition's name.
Result<RestoredPartition> RestorePartition(const PartitionSource& source, const RestoreTarget& target);

}  // namespace chronik::restore
