// SPDX-License-Identifier: Apache-2.0
// A group changes its protocol while it has members (KIP-848, as with Kafka's group.consumer.migration.policy
// "bidirectional"), so that an application moves from one to the other by replacing its processes one after the other:
//
//   classic -> consumer   when the first member joins that speaks the consumer protocol
//   consumer -> classic   when the last one of these is gone and others remain
//
// In between the classic members are served by consumer_classic_members.h. Here is what the one kind of group is as the
// other.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/groups/classic_group.h"
#include "kernel/groups/consumer_group.h"
#include "kernel/groups/coordinator.h"
#include "kernel/groups/record.h"
#include "kernel/groups/subscription.h"

namespace chronik::groups {

// The records of the consumer group. nullopt: its members do not speak the embedded "consumer" protocol.
std::optional<std::vector<Record>> ToConsumerGroup(const std::string& name, const ClassicGroup& classic,
                                                   const Topics& topics);

// All members are classic ones. The group is Stable, but has no leader: it must rebalance, as whoever left had
// partitions, and a coordinator that replays it sees that, too.
ClassicGroup ToClassicGroup(const ConsumerGroup& consumer, const Topics& topics, WallTime now);

// What a classic member has, or is to have, in its own words.
std::string AssignmentFor(const ClassicMemberMetadata& member, const std::vector<TopicPartitions>& partitions,
                          const Topics& topics);
// Topics and partitions that are gone are left out.
PartitionSet ToSet(const std::vector<PartitionsOfTopic>& partitions, const Topics& topics);

}  // namespace chronik::groups
