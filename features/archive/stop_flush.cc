// SPDX-License-Identifier: Apache-2.0
#include "features/archive/stop_flush.h"

#include <algorithm>
#include <format>
#include <utility>
#include <vector>

namespace chronik::undelete {

std::map<GroupId, std::string> GroupsToArchive(const metadata::MetadataImage& image, NodeId self,
                                               const std::set<NodeId>* others) {
  const auto depends_on_self = [&](const std::vector<NodeId>& voters) {
    const auto stays = [&](NodeId node) { return node != self && others != nullptr && others->contains(node); };
    return std::ranges::count(voters, self) > 0 && 2 * std::ranges::count_if(voters, stays) <= std::ssize(voters);
  };
  std::map<GroupId, std::string> groups;
  if (depends_on_self(image.metadata_voters())) groups[kMetaGroup] = "the metadata";
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::Partition& partition = topic->partitions[i];
      if (depends_on_self(partition.Voters()) || depends_on_self(partition.previous))
        groups[partition.group] = std::format("{}-{}", topic->name, i);
    }
  });
  return groups;
}

StopFlush::StopFlush(std::map<GroupId, std::string> groups) {
  for (auto& [group, name] : groups) goals_.emplace(group, Goal{std::move(name)});
}

void StopFlush::Update(const Reports& leaders, const Reports& local) {
  for (auto at = goals_.begin(); at != goals_.end();) {
    auto& [group, goal] = *at;
    const Report report = leaders.Of(group);
    goal.problem = report.problem;
    bool done = report.done;
    if (!leaders.by_group.contains(group)) {
      // A group without a leader can upload nothing, which is no loss unless this node knows of more.
      done = !local.by_group.contains(group) || local.Of(group).done;
    } else if (group != kMetaGroup) {
      // A leader publishes its manifest before it uploads again, so the next chunk proves that the sink has the
      // manifest.
      if (goal.end < Offset(0)) goal.end = report.end;
      if (goal.reached_at < Offset(0) && report.archived.end >= goal.end) goal.reached_at = report.archived.end;
      done = done || (goal.reached_at >= Offset(0) && report.archived.end > goal.reached_at);
    }
    at = done ? goals_.erase(at) : std::next(at);
  }
}

// Archiver::Flush and MetadataArchiver::Flush end their message like this while nothing is in the way.
bool StopFlush::stuck() const {
  return std::ranges::none_of(goals_,
                              [](const auto& goal) { return goal.second.problem.ends_with("are not uploaded"); });
}

Error StopFlush::WhatIsLeft() const {
  const Goal& last = goals_.rbegin()->second;
  const std::string more = goals_.size() > 1 ? std::format(", and {} more", goals_.size() - 1) : "";
  return {ErrorCode::kTimedOut, std::format("the archive is not complete: {} ({}){}. Keep this node's data, start a "
                                            "majority of the nodes again, and run `chronikctl archive flush --wait`",
                                            last.name, last.problem, more)};
}

}  // namespace chronik::undelete
