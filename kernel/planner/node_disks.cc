// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/node_disks.h"

#include <algorithm>
#include <ranges>

namespace chronik::planner {

NodeDisks::NodeDisks(const ClusterCondition& condition, NodeId node) {
  const model::NodeUsage unknown;
  const model::NodeUsage& usage = condition.usages.contains(node) ? condition.usages.at(node) : unknown;
  for (const model::StoreUsage& store : usage.storage.stores) disks_.push_back({store});
  if (disks_.empty()) disks_.push_back({{"", {usage.disk_bytes, usage.used_bytes}, true, usage.largest}});
  for (Disk& disk : disks_) {
    if (disk.largest.size() >= model::NodeUsage::kLargestMax)
      disk.unlisted_bytes = std::ranges::min(disk.largest | std::views::values);
  }
}

// A class that the node lacks counts as the default one.
bool NodeDisks::IsOfClass(size_t disk, std::string_view storage_class) const {
  if (disks_.size() == 1 || storage_class == kInternalClass) return disk == 0;
  const bool known = std::ranges::count(disks_, storage_class, &Disk::storage_class) != 0;
  return disks_[disk].storage_class == (known ? storage_class : disks_.front().storage_class);
}

size_t NodeDisks::Choose(std::string_view storage_class) const {
  // A large disk that is nearly full has more free bytes than a small empty one, but may take fewer.
  const auto headroom = [this](size_t i) {
    const model::DiskRoom& room = disks_[i].room;
    return static_cast<int64_t>(room.free_bytes()) - static_cast<int64_t>(room.disk_bytes / 5);
  };
  size_t best = disks_.size();
  for (size_t i = 0; i < disks_.size(); ++i) {
    const bool open = disks_[i].takes_replicas || storage_class == kInternalClass;
    if (open && IsOfClass(i, storage_class) && (best == disks_.size() || headroom(i) > headroom(best))) best = i;
  }
  return best;
}

model::DiskRoom NodeDisks::RoomFor(std::string_view storage_class) const {
  const size_t disk = Choose(storage_class);
  return disk < disks_.size() ? disks_[disk].room : model::DiskRoom{1, 1};
}

uint64_t NodeDisks::UnlistedBytes(std::string_view storage_class) const {
  uint64_t most = 0;
  for (size_t i = 0; i < disks_.size(); ++i) {
    if (disks_[i].unlisted_bytes > most && IsOfClass(i, storage_class)) most = disks_[i].unlisted_bytes;
  }
  return most;
}

void NodeDisks::Add(std::string_view storage_class, uint64_t bytes) {
  if (const size_t disk = Choose(storage_class); disk < disks_.size()) disks_[disk].room.used_bytes += bytes;
}

void NodeDisks::Remove(GroupId group) {
  for (Disk& disk : disks_) {
    if (disk.largest.contains(group)) disk.room.used_bytes -= std::min(disk.room.used_bytes, disk.largest.at(group));
  }
}

}  // namespace chronik::planner
