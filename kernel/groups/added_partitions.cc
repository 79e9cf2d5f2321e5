// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/added_partitions.h"

#include <optional>

namespace chronik::groups {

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

PartitionRange AddedPartitions(const GroupOffsets& offsets, const Topics& topics, const std::string& name) {
  const GroupOffsets::FirstSight* const first = offsets.FirstSightOf(name);
  if (first == nullptr) return {};
  const std::optional<Topics::Topic> topic = topics.Find(name);
  if (!topic || topic->id != first->topic) return {};
  return {first->partitions, topic->partitions};
}

}  // namespace chronik::groups
