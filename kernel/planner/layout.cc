// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/layout.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kernel/metadata/topic_name.h"

namespace chronik::planner {

Layout::Layout(const metadata::MetadataImage& image, const ClusterCondition& condition,
               const model::BalancerOptions& options)
    : condition_(condition), constraints_{condition.replicas_per_node_max, options.disk_high_percent} {
  AddNodes(image);
  std::map<GroupId, uint64_t> sizes;
  for (const Node& node : nodes_) {
    for (const NodeDisks::Disk& disk : node.disks.all()) {
      for (const auto& [group, bytes] : disk.largest) sizes[group] = std::max(sizes[group], bytes);
    }
  }
  for (const auto& [node, usage] : condition.usages)
    sizes.insert(usage.storage.homeless.begin(), usage.storage.homeless.end());
  rows_.reserve(image.partition_count());  // the nodes point into it
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    topics_.push_back(topic.get());
    storage_.emplace_back(image, topic->configs);
    classes_.emplace_back(metadata::IsInternalTopic(topic->name) ? kInternalClass : storage_.back().name());
    for (const metadata::Partition& partition : topic->partitions) AddRow(partition, sizes);
  });
  DiscountMovedAway(image);
}

void Layout::AddNodes(const metadata::MetadataImage& image) {
  Targets targets = TargetsOf(image, condition_);
  datacenters_ = std::move(targets.datacenters);
  for (const Target& target : targets.nodes) nodes_.push_back({target, NodeDisks(condition_, target.id)});
}

void Layout::AddRow(const metadata::Partition& partition, const std::map<GroupId, uint64_t>& sizes) {
  Row& row = rows_.emplace_back();
  row.partition = &partition;
  row.topic = static_cast<uint32_t>(topics_.size() - 1);
  row.first_holder = static_cast<uint32_t>(holders_.size());
  row.group = partition.group;
  row.holder_count = static_cast<uint16_t>(partition.replicas.size());
  row.has_siblings = topics_.back()->partitions.size() > 1;
  row.pinned_or_moving = partition.pinned || partition.moving();
  row.state = condition_.state_of(partition);
  for (const NodeId id : partition.replicas) {
    holders_.push_back(PositionOf(id));
    Node& node = nodes_[holders_.back()];
    ++node.replicas;
    node.rows.push_back(&row);
    row.draining = row.draining || node.excluded == Rule::kLeaving;
    row.bytes = std::max(row.bytes, node.disks.UnlistedBytes(ClassOf(row)));
  }
  ++nodes_[holders_[row.first_holder]].preferred;
  const auto size = sizes.find(partition.group);
  row.measured = size != sizes.end();
  if (row.measured) row.bytes = size->second;
  if (!partition.moving()) return;
  for (const Position holder : HoldersOf(row)) {
    if (std::ranges::count(partition.origin, nodes_[holder].id) == 0) nodes_[holder].disks.Add(ClassOf(row), row.bytes);
  }
}

// A node's measurement may still include replicas that are moving away, or have gone since.
void Layout::DiscountMovedAway(const metadata::MetadataImage& image) {
  for (Node& node : nodes_) {
    for (const NodeDisks::Disk& disk : node.disks.all()) {
      for (const auto& [group, bytes] : disk.largest) {
        const auto place = image.FindGroup(group);
        const metadata::TopicPtr topic = place ? image.FindTopic(place->topic) : nullptr;
        if (!place || std::ranges::count(topic->partitions[place->partition.value].replicas, node.id) == 0)
          node.disks.Remove(group);
      }
    }
  }
}

Target Layout::TargetFor(const Row& row, Position node) const {
  Target target = static_cast<const Target&>(nodes_[node]);
  target.room = nodes_[node].disks.RoomFor(ClassOf(row));
  return target;
}

Layout::Position Layout::PositionOf(NodeId node) const {
  const auto found = std::ranges::lower_bound(nodes_, node, {}, &Node::id);
  CHRONIK_CHECK(found != nodes_.end() && found->id == node)
      << "a replica is on node " << node << ", which is no broker";
  return static_cast<Position>(found - nodes_.begin());
}

PartitionId Layout::NumberOf(const Row& row) const {
  return PartitionId(static_cast<int32_t>(row.partition - topics_[row.topic]->partitions.data()));
}

std::vector<Layout::Position> Layout::Available() const {
  std::vector<Position> available;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i].excluded == Rule::kNone) available.push_back(static_cast<Position>(i));
  }
  return available;
}

std::vector<Layout::Position> Layout::Available(std::string_view datacenter) const {
  std::vector<Position> available = Available();
  std::erase_if(available, [&](Position node) { return DatacenterAt(node) != datacenter; });
  return available;
}

size_t Layout::MovesInProgress() const {
  return static_cast<size_t>(std::ranges::count_if(rows_, [this](const Row& row) { return IsProgressing(row); }));
}

bool Layout::IsProgressing(const Row& row) const {
  if (!row.partition->moving() || row.state == PartitionState::kLeaderless) return false;
  return std::ranges::none_of(HoldersOf(row), [&](Position holder) {
    const auto state = condition_.nodes.find(nodes_[holder].id);
    return (state == condition_.nodes.end() || state->second != NodeState::kWorking || IsHomeless(row, holder)) &&
           std::ranges::count(row.partition->origin, nodes_[holder].id) == 0;
  });
}

bool Layout::IsHomeless(const Row& row, Position holder) const {
  const auto usage = condition_.usages.find(nodes_[holder].id);
  return usage != condition_.usages.end() && usage->second.storage.homeless.contains(row.group);
}

size_t Layout::RackMates(std::span<const Position> holders, Position node, Position except) const {
  return static_cast<size_t>(std::ranges::count_if(
      holders, [&](Position holder) { return holder != except && nodes_[holder].rack == nodes_[node].rack; }));
}

Rule Layout::WhyNot(const Row& row, Position from, Position to) const {
  const std::span<const Position> holders = HoldersOf(row);
  if (std::ranges::find(holders, to) != holders.end()) return Rule::kHolds;
  const Target target = TargetFor(row, to);
  const Breaches breaches = constraints_.Judge(target, RackMates(holders, to, from), row.bytes);
  if (breaches.excluded) return nodes_[to].excluded;
  if (!storage_[row.topic].IsAvailable(nodes_[to].id)) return Rule::kStorageClass;
  if (breaches.partition_limit) return Rule::kPartitionLimit;
  if (!target.room.Takes(row.bytes, model::Urgency::kOptional, constraints_.disk_high_percent)) return Rule::kDisk;
  if (nodes_[to].datacenter != nodes_[from].datacenter) return Rule::kDatacenter;
  return breaches.rack_mates > RackMates(holders, from, from) ? Rule::kRack : Rule::kNone;
}

std::optional<Layout::Position> Layout::ChooseForRepair(const Row& row, std::span<const Position> kept,
                                                        std::string_view datacenter) const {
  std::vector<Position> staying(kept.begin(), kept.end());
  std::erase_if(staying, [&](Position node) {
    return nodes_[node].excluded == Rule::kDead || nodes_[node].excluded == Rule::kLeaving || IsHomeless(row, node);
  });
  std::optional<Position> best;
  std::pair<Breaches, int64_t> best_cost;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    const auto node = static_cast<Position>(i);
    if (DatacenterAt(node) != datacenter || std::ranges::count(kept, node) != 0) continue;
    if (!storage_[row.topic].IsAvailable(nodes_[node].id)) continue;
    const std::pair cost(constraints_.Judge(TargetFor(row, node), RackMates(staying, node, node), row.bytes),
                         nodes_[node].replicas);
    if (cost.first.forbid_a_move() || (best && cost >= best_cost)) continue;
    best = node;
    best_cost = cost;
  }
  return best;
}

model::MoveReport Layout::Assign(Row& row, std::span<const Position> holders, metadata::MoveCause cause) {
  row.planned = true;
  model::MoveReport move{topics_[row.topic]->name, NumberOf(row), row.partition->replicas, {}, cause};
  for (const Position holder : holders) {
    move.to.push_back(nodes_[holder].id);
    ++nodes_[holder].replicas;
    if (std::ranges::count(HoldersOf(row), holder) == 0) nodes_[holder].disks.Add(ClassOf(row), row.bytes);
  }
  for (const Position holder : HoldersOf(row)) {
    --nodes_[holder].replicas;
    if (std::ranges::count(holders, holder) == 0) nodes_[holder].disks.Remove(row.group);
  }
  ++nodes_[holders.front()].preferred;
  --nodes_[HoldersOf(row).front()].preferred;
  return move;
}

model::MoveReport Layout::Prefer(Row& row, Position leader, metadata::MoveCause cause) {
  std::vector<Position> holders(HoldersOf(row).begin(), HoldersOf(row).end());
  std::iter_swap(holders.begin(), std::ranges::find(holders, leader));
  return Assign(row, holders, cause);
}

}  // namespace chronik::planner
