// SPDX-License-Identifier: Apache-2.0
// Kafka's requests about consumer groups of both protocols, and about share groups.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

// Kafka's resource type and config source for the configs of a group.
inline constexpr int8_t kGroupResource = 32;
inline constexpr int8_t kGroupSource = 8;

struct ListedGroup {
  std::string id;
  std::string type;  // "classic", "consumer", "share" or "streams"
  std::string state;
  int32_t coordinator = -1;
};

struct GroupMember {
  std::string id;
  std::string client_id;
  std::string host;
  std::set<TopicPartition> assigned;
  std::set<std::string> subscribed = {};  // only in streams groups, which may have members and run nothing
};

// The client may not describe a group. With Describe on the cluster it may still list it.
class GroupDenied : public AccessDenied {
 public:
  using AccessDenied::AccessDenied;
};

// A partition's leader does not tell the start offset of a share group.
class ShareOffsetsUnknown : public StaleMetadata {
 public:
  using StaleMetadata::StaleMetadata;
};

// The node that coordinates the group, or would if it existed. Throws StaleMetadata while there is none.
int32_t CoordinatorOf(const Globals& globals, const std::string& id);
// Asks every live broker; ascending by id. Unlike FindCoordinator, this never creates __consumer_offsets.
std::vector<ListedGroup> ListGroups(const KafkaCluster& cluster);
// For a group that is not listed: throws StaleMetadata unless it is absent.
void ConfirmAbsence(const KafkaCluster& cluster, const std::string& id);
std::optional<ListedGroup> FindGroupIfAny(const KafkaCluster& cluster, const std::string& id);
// Failure(kNotFound) if there is no such group.
ListedGroup FindGroup(const KafkaCluster& cluster, const std::string& id);
std::vector<GroupMember> MembersOf(const KafkaCluster& cluster, const ListedGroup& group);
// For a share group, these are its start offsets.
std::map<TopicPartition, int64_t> CommittedOffsets(const KafkaCluster& cluster, const ListedGroup& group);
// Creates the group if it does not exist. The coordinator refuses this while the group has members.
void CommitOffsets(const Globals& globals, const std::string& group, const std::map<TopicPartition, int64_t>& offsets);
void AlterStartOffsets(const Globals& globals, const std::string& group,
                       const std::map<TopicPartition, int64_t>& offsets);

}  // namespace chronik::ctl
