// SPDX-License-Identifier: Apache-2.0
// The request to the leaders and the group coordinators of a topic that is being deleted, restored or archived; see
// cluster/rpc.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "features/archive/group_offset.h"
#include "kernel/base/wire.h"
#include "kernel/metadata/kept_topic.h"

namespace chronik::undelete {

// It concerns the partitions that the receiver leads. It lasts for kOrderLifetime, so the sender repeats it, and has
// nothing to undo. See freezer.h for the end of a freeze.
struct Order {
  enum class Kind : uint8_t {
    kReport,  // without a topic: the ends of all partitions and their archives
    kFreezeAndArchive,
    kRefill,
    kFlush,              // for all topics and the metadata
    kAbortTransactions,  // of `producers`; this goes to the leaders of __transaction_state
    // These go to the leaders of __consumer_offsets, which report on its partitions.
    kListOffsets,
    kRestoreOffsets,  // those of the topic's source, up to `ends`
    kLowerOffsets,    // to `ends`; only a node of release 0.5.0 sends it
    // From cluster version 6 on:
    kLastFlush,  // kFlush by a node that stops; the partitions `paused` take no records meanwhile
    kHorizon,    // kReport without a topic, which also announces `horizon`
  };
  Kind kind = Kind::kReport;
  TopicId topic = {};
  std::map<PartitionId, Offset> ends = {};
  std::set<GroupId> finished = {};  // partitions of __consumer_offsets that have carried it out, and are left alone
  std::set<ProducerId> producers = {};
  uint64_t attempt = 0;  // for kFreezeAndArchive; from 1
  std::set<GroupId> paused = {};
  WallTime horizon = {};

  bool concerns_groups() const { return kind >= Kind::kListOffsets && kind <= Kind::kLowerOffsets; }
  bool flushes() const { return kind == Kind::kFlush || kind == Kind::kLastFlush; }
};
inline constexpr metadata::ClusterVersion kLastFlushVersion = 6;
inline constexpr std::chrono::seconds kOrderLifetime{4};

struct Report {
  metadata::ArchivedRange archived = {};  // for kRefill and kReport, of the source; in a survey, complete if published
  Offset end{0};
  bool done = false;  // a restored partition is done once it is sealed, and archived again
  std::string problem = {};
  // For kFreezeAndArchive:
  bool has_only_copy = false;  // of records that are not deleted
  std::string origin = {};     // another cluster, which owns some of its chunks
  std::set<ProducerId> open_transactions = {};
};

struct Reports {
  std::map<GroupId, Report> by_group;
  GroupOffsets offsets = {};
  std::set<NodeId> staying = {};  // for kLastFlush: the nodes that have answered, and have not begun to stop

  Report Of(GroupId group) const {
    return by_group.contains(group) ? by_group.at(group) : Report{.problem = "it has no leader"};
  }
};

void Write(WireWriter& out, const Order& message);
void Read(WireReader& in, Order& message);
void Write(WireWriter& out, const Reports& message);
void Read(WireReader& in, Reports& message);

}  // namespace chronik::undelete
