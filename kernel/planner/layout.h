// SPDX-License-Identifier: Apache-2.0
// A working copy of where all replicas are. Moves in progress count as done.
//
// It is flat, and nodes are positions in it, so that a pass over 100,000 partitions takes about a millisecond.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/model/balance.h"
#include "kernel/planner/constraints.h"
#include "kernel/planner/node_disks.h"
#include "kernel/planner/storage_rule.h"

namespace chronik::planner {

class Layout {
 public:
  using Position = uint16_t;

  // Repeats the partition's fields that the planner scans, because following the pointer would miss the cache.
  struct Row {
    const metadata::Partition* partition = nullptr;
    GroupId group;
    uint64_t bytes = 0;  // an upper bound unless `measured`
    uint32_t topic = 0;  // position in topics()
    uint32_t first_holder = 0;
    uint16_t holder_count = 0;
    PartitionState state = PartitionState::kLeaderless;
    bool has_siblings = false;  // the topic has other partitions
    bool pinned_or_moving = false;
    bool measured = false;
    bool draining = false;  // a replica is on a leaving broker, and so up to PlanDrain
    bool planned = false;   // Assign was called; a plan moves a partition once

    // Whether the balancer may begin a move of it.
    bool movable() const { return !planned && !draining && state != PartitionState::kLeaderless && !pinned_or_moving; }
    bool steady() const { return movable() && state == PartitionState::kInSync; }
  };

  struct Node : Target {
    NodeDisks disks;
    int64_t preferred = 0;
    std::vector<Row*> rows = {};  // before any Assign, ascending by topic
  };

  // The arguments outlive the layout.
  Layout(const metadata::MetadataImage& image, const ClusterCondition& condition,
         const model::BalancerOptions& options);
  Layout(const Layout&) = delete;
  Layout& operator=(const Layout&) = delete;

  const std::vector<const metadata::Topic*>& topics() const { return topics_; }
  const std::vector<Node>& nodes() const { return nodes_; }
  std::vector<Row>& rows() { return rows_; }
  // Before any Assign. The first is the preferred leader.
  std::span<const Position> HoldersOf(const Row& row) const {
    return {holders_.data() + row.first_holder, row.holder_count};
  }
  std::string_view ClassOf(const Row& row) const { return classes_[row.topic]; }
  PartitionId NumberOf(const Row& row) const;
  // One empty name unless the cluster is stretched.
  const std::vector<std::string>& datacenters() const { return datacenters_; }
  std::string_view DatacenterAt(Position node) const { return datacenters_[nodes_[node].datacenter]; }
  // The nodes that are not excluded: all, or those of one datacenter.
  std::vector<Position> Available() const;
  std::vector<Position> Available(std::string_view datacenter) const;
  // Leaves out moves that wait for a node, room or a leader, which must not keep the others waiting.
  size_t MovesInProgress() const;
  bool IsProgressing(const Row& row) const;
  // None of the node's stores takes the replica.
  bool IsHomeless(const Row& row, Position holder) const;

  // For an optional move of the replica on `from`. It must not fill a disk, cost the partition a rack, or
  // leave the datacenter.
  Rule WhyNot(const Row& row, Position from, Position to) const;
  // For a replica that is missing in a datacenter: the node with the least Breaches, and then the fewest replicas.
  // `kept` has the other replicas; those on dead or leaving nodes do not count for racks.
  std::optional<Position> ChooseForRepair(const Row& row, std::span<const Position> kept,
                                          std::string_view datacenter) const;
  // The holders in the rack of `node`, other than `except`.
  size_t RackMates(std::span<const Position> holders, Position node, Position except) const;

  // Updates the nodes' counts and disks.
  model::MoveReport Assign(Row& row, std::span<const Position> holders, metadata::MoveCause cause);
  // Makes one of its holders the preferred leader.
  model::MoveReport Prefer(Row& row, Position leader, metadata::MoveCause cause);

 private:
  void AddNodes(const metadata::MetadataImage& image);
  void AddRow(const metadata::Partition& partition, const std::map<GroupId, uint64_t>& sizes);
  void DiscountMovedAway(const metadata::MetadataImage& image);
  Position PositionOf(NodeId node) const;
  Target TargetFor(const Row& row, Position node) const;

  const ClusterCondition& condition_;
  std::vector<StorageRule> storage_;  // by topic
  std::vector<std::string> classes_;  // likewise
  const Constraints constraints_;
  std::vector<const metadata::Topic*> topics_;
  std::vector<std::string> datacenters_;
  std::vector<Node> nodes_;  // ascending id
  std::vector<Row> rows_;
  std::vector<Position> holders_;
};

}  // namespace chronik::planner
