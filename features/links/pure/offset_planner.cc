// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/offset_planner.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <utility>

namespace chronik::link {
namespace {

constexpr size_t kUnlistedGroupsMax = 5;

// No offset passes the local end, or its group would skip new records after a forced promotion.
std::vector<groups::CopyOffsets::Partition> OffsetsToCopy(const Round& round, const CopiedTopics& topics,
                                                          const Catalog::Offsets& offsets, Plan& plan) {
  std::vector<groups::CopyOffsets::Partition> partitions;
  for (const auto& [name, committed] : offsets) {
    const auto topic = topics.find(name.first);
    const auto index = static_cast<size_t>(name.second);
    if (topic == topics.end() || index >= topic->second->partitions.size() || committed.offset < Offset(0)) continue;
    const CopyReport report = round.reports.Of(topic->second->partitions[index].group);
    const bool capped = committed.offset > report.end;
    // The lag is unknown until the copy has been compared with its source, which may have other records by now.
    const bool usable = report.lag >= 0 && !report.stuck;
    plan.whole &= usable && (!capped || report.lag == 0);
    if (usable && !report.sealed)
      partitions.push_back({name.first, topic->second->id, name.second, std::min(committed.offset, report.end).value,
                            committed.metadata, capped});
  }
  return partitions;
}

}  // namespace

std::set<std::string> OffsetPlanner::OnCatalog(const Round& round, const CopiedTopics& topics, Plan& plan) {
  std::set<std::string> changed;
  std::map<std::string, Known> before = std::exchange(groups_, {});
  for (const auto& [group, offsets] : round.catalog.groups) {
    groups::CopyOffsets request{group, round.catalog.share_groups.contains(group),
                                WallTime(std::chrono::milliseconds(round.link.marks_since)),
                                OffsetsToCopy(round, topics, offsets, plan)};
    if (request.partitions.empty()) continue;
    Known& known = groups_[group] = std::move(before[group]);
    for (const groups::CopyOffsets::Partition& one : request.partitions) {
      groups::CopyOffsets::Partition& sent = known.sent[{one.topic_id, one.partition}];
      if (sent == one) continue;
      sent = {};  // a request that fails may still be carried out
      changed.insert(one.topic);
    }
    // Unchanged offsets are sent too, because they may have been deleted here.
    plan.offsets.push_back(std::move(request));
  }
  std::erase_if(unlisted_, [&](const std::string& group) { return round.catalog.groups.contains(group); });
  for (const auto& [group, known] : before) {
    if (!round.catalog.groups.contains(group) && round.catalog.problems.empty()) unlisted_.push_back(group);
    if (unlisted_.size() > kUnlistedGroupsMax) unlisted_.erase(unlisted_.begin());
  }
  return changed;
}

void OffsetPlanner::OnCopied(const groups::CopyOffsets& request, const groups::CopyOffsetsReply& reply) {
  Known& known = groups_[request.group];
  if (known.reply.own != reply.own) known = {};
  known.sent.clear();
  known.partitions = request.partitions.size();
  known.reply = reply;
  for (const groups::CopyOffsets::Partition& one : request.partitions) {
    const PartitionKey key{one.topic_id, one.partition};
    known.sent[key] = one;
    if (reply.own > 0 && !one.capped && known.at_source.try_emplace(key, one.offset).first->second != one.offset)
      known.committed_since.insert(key);
  }
  std::erase_if(known.committed_since, [&known](const PartitionKey& key) { return !known.sent.contains(key); });
}

bool OffsetPlanner::Follows(const std::string& group) const {
  const auto known = groups_.find(group);
  return known != groups_.end() && known->second.partitions > 0 && known->second.reply.own == 0;
}

void OffsetPlanner::SendAllAgain() {
  for (auto& [name, known] : groups_) known.sent.clear();
}

std::set<std::string> OffsetPlanner::MovedGroups() const {
  std::set<std::string> moved;
  for (const auto& [name, known] : groups_) {
    if (known.reply.own > 0) moved.insert(name);
  }
  return moved;
}

std::vector<std::string> OffsetPlanner::Notes() const {
  std::vector<std::string> notes;
  for (const auto& [name, known] : groups_) {
    const auto note = [&notes, &group = name](const std::string& fact) {
      notes.push_back(
          std::format("group '{}' has offsets of its own here, {}; to copy them again, delete them here", group, fact));
    };
    // The reply only counts the partitions that have moved. With so many commits, one must be in such a partition.
    const bool runs_at_source =
        known.reply.own > 0 && known.committed_since.size() + known.reply.own > known.partitions;
    if (known.reply.behind > 0) {
      note(std::format("which are behind the source's in {} partitions", known.reply.behind));
    } else if (runs_at_source) {
      note("but still commits at the source, and would skip the records in between");
    }
  }
  for (const std::string& name : unlisted_)
    notes.push_back("the source has deleted group '" + name +
                    "', or hides it from this user; its offsets here stay as they are");
  return notes;
}

}  // namespace chronik::link
