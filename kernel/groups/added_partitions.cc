// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/added_partitions.h"

#include <optional>
#include <utility>
#include <vector>

namespace chronik::groups {
namespace {

bool HasOffsetWithSight(const GroupOffsets& offsets, const std::string& topic, TopicId id) {
  const GroupOffsets::Entries& entries = offsets.committed();
  for (auto at = entries.lower_bound({topic, INT32_MIN}); at != entries.end() && at->first.first == topic; ++at) {
    if (at->second.value.first_partitions > 0 && at->second.value.topic == id) return true;
  }
  return false;
}

}  // namespace

void NoteReading(Group& group, const Topics& topics, const std::string& name) {
  if (const std::optional<Topics::Topic> topic = topics.Find(name))
    group.offsets.NoteSight(name, {topic->id, topic->partitions});
}

// This node's metadata may be behind the log, so it replaces no sight that a record has brought.
void NoteAllReading(Group& group, const Topics& topics) {
  std::set<std::string> names = group.SubscribedTopics();
  names.merge(group.offsets.Topics());
  for (const std::string& name : names) {
    if (group.offsets.FirstSightOf(name) == nullptr) NoteReading(group, topics, name);
  }
}

void StoreSights(Core& core, Group& group, const Topics& topics) {
  constexpr size_t kNumbersBytes = 32;
  if (!topics.StoresMissedRecords() || !core.takes_records) return;
  std::vector<TopicMetadataValue> sights;
  size_t bytes = group.name.size() + kNumbersBytes;
  for (const std::string& name : group.offsets.Topics()) {
    const GroupOffsets::FirstSight* const first = group.offsets.FirstSightOf(name);
    if (first == nullptr || HasOffsetWithSight(group.offsets, name, first->topic)) continue;
    sights.push_back({first->topic, name, first->partitions, {}});
    bytes += name.size() + kNumbersBytes;
  }
  if (sights == group.stored_sights || !core.HasRoomFor(bytes)) return;
  core.Emit(PartitionMetadataRecord{group.name, sights.empty() ? std::nullopt : std::optional(std::move(sights))});
}

PartitionRange AddedPartitions(const GroupOffsets& offsets, const Topics& topics, const std::string& name) {
  const GroupOffsets::FirstSight* const first = offsets.FirstSightOf(name);
  if (first == nullptr) return {};
  const std::optional<Topics::Topic> topic = topics.Find(name);
  if (!topic || topic->id != first->topic) return {};
  return {first->partitions, topic->partitions};
}

}  // namespace chronik::groups
