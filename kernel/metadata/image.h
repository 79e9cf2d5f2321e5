// SPDX-License-Identifier: Apache-2.0
// The cluster's metadata at one point of the `__meta` log: an immutable value that any thread may read and keep.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/metadata/client_state.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/sorted_map.h"

namespace chronik::metadata {

// The name of the listener of broker.listen.
inline constexpr std::string_view kDefaultListener = "PLAINTEXT";

struct Broker {
  NodeId id;
  uint64_t incarnation = 0;  // of its data directory
  uint32_t generation = 0;   // of its life, as a member of groups
  std::string host;
  uint16_t port = 0;
  std::string rack;                      // empty: none
  std::string rpc_address;               // empty: none
  bool leaving = false;                  // its partitions move away; then it is retired
  bool maintenance = false;              // it leads only where no other node can, and the balancer leaves it alone
  std::vector<Endpoint> listeners = {};  // empty: only kDefaultListener, at `host` and `port`
  std::string datacenter = {};           // empty: none
  ReplicationMode wanted_mode = ReplicationMode::kAsync;  // by its configuration
  bool given_up = false;                                  // by a failover: this data directory takes no part any more
  std::vector<StorageClass> storage_classes = {};         // besides the default one
  ReplicaId replica() const { return {id, generation}; }
  friend bool operator==(const Broker&, const Broker&) = default;
};

// How often a node has left a partition.
struct Departures {
  NodeId node;
  uint32_t count = 0;
  friend bool operator==(const Departures&, const Departures&) = default;
};

struct Partition {
  GroupId group;
  std::vector<NodeId> replicas;  // the first is the preferred leader
  // The group's first voters, ascending: its configuration before any that its log holds. Never changes.
  std::vector<ReplicaId> founders;
  // While it moves: who had it before; those that are not in `replicas` still have it. Ascending.
  std::vector<NodeId> previous = {};
  // While it moves: what `replicas` was before the first move that is not finished; calling off goes back there.
  std::vector<NodeId> origin = {};
  // How often it was reassigned: what is said of one move must not count for the next.
  uint32_t moves = 0;
  // Who once left: founders or not, they join if they come back, as another member of the group. Ascending.
  std::vector<Departures> former = {};
  // From cluster version 2 on.
  bool pinned = false;                     // an operator has placed it, so the balancer must not
  MoveCause cause = MoveCause::kOperator;  // of the latest move
  // In a stretched cluster: those of `replicas` and of `previous` that do not vote. Ascending.
  std::vector<NodeId> learners = {};
  std::vector<NodeId> previous_learners = {};
  // From cluster version 3 on: the number of replicas before a restore, until the partition has them again.
  uint8_t restored_replicas = 0;

  bool moving() const { return !previous.empty(); }
  // And not back to where it was.
  bool IsReassigned() const { return moving() && replicas != origin; }
  std::vector<NodeId> Holders() const;  // replicas, then those that leave
  std::vector<NodeId> Voters() const;   // in the order of `replicas`
  std::vector<NodeId> PreviousVoters() const;
  bool Votes(NodeId node) const;  // before or after the move
  // Begins a move, or redirects the one in progress. False if that would change nothing.
  bool MoveTo(std::vector<NodeId> new_replicas, std::vector<NodeId> new_learners);
  bool IsFounder(ReplicaId replica) const;
  uint32_t DeparturesOf(NodeId node) const;
  void NoteDeparture(NodeId node);
  friend bool operator==(const Partition&, const Partition&) = default;
};

struct Topic {
  TopicId id;
  std::string name;
  std::vector<Partition> partitions;  // by partition number
  ConfigMap configs;                  // explicitly set values; what they amount to: SettingsOf (topic_config.h)
  std::string created_by;
  friend bool operator==(const Topic&, const Topic&) = default;
};
using TopicPtr = std::shared_ptr<const Topic>;

struct GroupMembership {
  TopicId topic;
  PartitionId partition;
  friend bool operator==(const GroupMembership&, const GroupMembership&) = default;
};

class MetadataImage;
using ImagePtr = std::shared_ptr<const MetadataImage>;

class MetadataImage {
 public:
  static ImagePtr Empty();

  const std::string& cluster_id() const { return cluster_id_; }  // empty: not set yet
  ClusterVersion cluster_version() const { return cluster_version_; }
  bool balancer_paused() const { return balancer_paused_; }
  // Whether placement obeys datacenters (datacenters.h).
  bool stretched() const { return !primary_datacenter_.empty(); }
  const std::string& primary_datacenter() const { return primary_datacenter_; }
  ReplicationMode replication_mode() const { return replication_mode_; }
  // Commands that had an effect so far: grows with every new image, equal on every replica.
  uint64_t version() const { return version_; }
  // Likewise, without the periodic renewals of the lease.
  uint64_t changes() const { return version_ - archive_lease_.renewals; }
  const ArchiveLease& archive_lease() const { return archive_lease_; }
  GroupId next_group_id() const { return next_group_id_; }  // above every id ever used
  ProducerId next_producer_id() const { return next_producer_id_; }

  // Who votes in the metadata group, ascending; the other brokers are learners. Empty: not founded yet.
  const std::vector<NodeId>& metadata_voters() const { return metadata_voters_; }

  size_t broker_count() const { return brokers_.size(); }
  const Broker* FindBroker(NodeId id) const { return brokers_.Find(id); }
  std::vector<Broker> Brokers() const;               // ascending id
  std::string_view DatacenterOf(NodeId node) const;  // empty: none, or no such broker
  bool IsGivenUp(NodeId node) const;
  // The member of groups that this node is now; generation 0 of one that is not registered.
  ReplicaId ReplicaOf(NodeId node) const;
  // The member of a partition's group that this node is now, if it has the partition. One that left has dropped its log
  // and its promises: who comes back counts from a generation above, as after a loss of the disk. Both summands only
  // grow, so that no member is ever two.
  ReplicaId MemberOf(const Partition& partition, NodeId node) const;

  // The configs that were set for a running broker; those of node 0 are the defaults of all.
  const std::map<NodeId, ConfigMap>& broker_configs() const { return *broker_configs_; }
  const ClientState& clients() const { return *clients_; }
  // The last life of a node that was retired.
  std::optional<uint32_t> RetiredGeneration(NodeId node) const;
  template <class F>  // f(node, generation), ascending
  void ForEachRetired(F&& f) const {
    retired_.ForEach(f);
  }

  size_t topic_count() const { return by_name_.size(); }
  size_t partition_count() const { return by_group_.size(); }
  // Null if there is none.
  TopicPtr FindTopic(std::string_view name) const;
  TopicPtr FindTopic(const TopicId& id) const;
  template <class F>  // f(const TopicPtr&), ascending name
  void ForEachTopic(F&& f) const {
    by_name_.ForEach([&f](const std::string&, const TopicPtr& topic) { f(topic); });
  }

  const SortedMap<TopicId, KeptTopicPtr>& kept_topics() const { return kept_topics_; }

  // Which partition a Raft group is.
  std::optional<GroupMembership> FindGroup(GroupId id) const;
  // Whether a committed DeleteTopic ended this group: only then may a replica drop its data. A group that the image
  // does not know is not deleted for that.
  bool IsDeleted(GroupId id) const;

  template <class F>  // f(first, last) of each range of deleted groups, ascending
  void ForEachDeletedRange(F&& f) const {
    deleted_groups_.ForEach(f);
  }

  friend bool operator==(const MetadataImage& a, const MetadataImage& b);

 private:
  friend class ImageEditor;  // image_editor.h

  std::string cluster_id_;
  ClusterVersion cluster_version_ = kFirstClusterVersion;
  bool balancer_paused_ = false;
  std::string primary_datacenter_;
  ReplicationMode replication_mode_ = ReplicationMode::kAsync;
  ArchiveLease archive_lease_;
  uint64_t version_ = 0;
  GroupId next_group_id_ = kMetaGroup + 1;
  ProducerId next_producer_id_{0};
  std::vector<NodeId> metadata_voters_;
  SortedMap<NodeId, Broker> brokers_;
  SortedMap<NodeId, uint32_t> retired_;
  std::shared_ptr<const std::map<NodeId, ConfigMap>> broker_configs_ = std::make_shared<std::map<NodeId, ConfigMap>>();
  std::shared_ptr<const ClientState> clients_ = std::make_shared<ClientState>();
  SortedMap<std::string, TopicPtr> by_name_;
  SortedMap<TopicId, TopicPtr> by_id_;
  SortedMap<GroupId, GroupMembership> by_group_;
  SortedMap<TopicId, KeptTopicPtr> kept_topics_;
  // Tombstones, as ranges first -> last of deleted groups, merged where they touch: ids are handed out in sequence and
  // never again, so this stays small.
  SortedMap<GroupId, GroupId> deleted_groups_;
  // Names with '.' written as '_': two that only differ in this would share metric names, as Kafka refuses.
  SortedMap<std::string, std::string> collision_keys_;
};

}  // namespace chronik::metadata
