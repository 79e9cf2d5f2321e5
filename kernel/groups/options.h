// SPDX-License-Identifier: Apache-2.0
// What is configured of group coordinators. The names in comments are Kafka's.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "kernel/base/clock.h"

namespace chronik::groups {

struct Options {
  Duration min_session_timeout = std::chrono::seconds(6);      // group.min.session.timeout.ms
  Duration max_session_timeout = std::chrono::minutes(30);     // group.max.session.timeout.ms
  Duration initial_rebalance_delay = std::chrono::seconds(3);  // group.initial.rebalance.delay.ms
  Duration new_member_join_timeout = std::chrono::minutes(5);  // of a member that does not know its id yet
  size_t max_group_size = 10000;                               // group.max.size; also of members that may still join
  size_t max_offset_metadata_bytes = 4096;                     // offset.metadata.max.bytes
  Duration offsets_retention = std::chrono::hours(24 * 7);     // offsets.retention.minutes
  Duration expiry_interval = std::chrono::minutes(10);         // offsets.retention.check.interval.ms
  // Offsets outlast offsets_retention while their topic may have the records that followed them.
  bool offsets_follow_topics = false;

  Duration consumer_session_timeout = std::chrono::seconds(45);     // group.consumer.session.timeout.ms
  Duration consumer_heartbeat_interval = std::chrono::seconds(5);   // group.consumer.heartbeat.interval.ms
  Duration consumer_assignment_interval{};                          // group.consumer.assignment.interval.ms
  size_t max_share_group_size = 1000;                               // group.share.max.size
  Duration max_consumer_rebalance_timeout = std::chrono::hours(1);  // ours: so that a revocation ends
  size_t max_consumer_group_size = 10000;                           // group.consumer.max.size
  std::string default_assignor = "uniform";                         // the first of group.consumer.assignors
  bool consumer_protocol = true;  // group.coordinator.rebalance.protocols has "consumer"
  bool streams_protocol = true;   // likewise "streams"
  bool upgrades = true;           // group.consumer.migration.policy: a classic group with members may be converted
  bool downgrades = true;         // likewise, in the other direction
  bool filter_patterns = false;   // a pattern matches only topics that its members may describe

  // The epoch of the last share::Order. It must exceed those of all earlier coordinators of the partition.
  std::shared_ptr<uint64_t> order_epoch = std::make_shared<uint64_t>(0);

  // Bounds of memory. A group takes at most max_group_bytes of what its members sent (ids, protocols, assignments) plus
  // some 300 bytes a member, and max_group_offsets times (max_offset_metadata_bytes plus some 200 bytes and the name).
  size_t max_groups = SIZE_MAX;  // of this coordinator; requests create no more, but its log may hold more
  size_t max_group_bytes = 16u << 20;
  // The memory limit for the members and offsets of all coordinators that share `total_bytes`. Beyond it no group
  // grows.
  size_t max_total_bytes = SIZE_MAX;
  std::shared_ptr<std::atomic<size_t>> total_bytes = std::make_shared<std::atomic<size_t>>(0);
  // The node's replicas take their memory from max_total_bytes too (state_memory.h).
  std::shared_ptr<std::atomic<size_t>> replicas = std::make_shared<std::atomic<size_t>>(0);
  size_t max_group_offsets = 100000;  // committed and pending ones
  // Of an Append's records: what the partition takes as one batch. At least a record with the largest group.
  size_t max_append_bytes = 18u << 20;
  size_t renewal_bytes = 1u << 20;  // written anew at once, about
};

}  // namespace chronik::groups
