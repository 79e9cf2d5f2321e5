// SPDX-License-Identifier: Apache-2.0
// A partition that is added to a topic which a group reads has offset 0 for that group, until the group commits
// another. Producers may find the partition first, and auto.offset.reset=latest would skip what they write.
//
// A group remembers how many partitions the topic had when it began to read, and stores that with each offset. So the
// growth needs no write, and it does not matter who adds the partitions, or whether the coordinator runs at that time.
// Until the first commit, the group's PartitionMetadataRecord has the number. Kafka no longer writes that record.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/groups/core.h"

namespace chronik::groups {

struct PartitionRange {
  int32_t begin = 0;
  int32_t end = 0;

  bool Contains(int32_t partition) const { return begin <= partition && partition < end; }
};

// The group reads the topic from now on, if it did not before.
void NoteReading(Group& group, const Topics& topics, const std::string& name);
// The same for all topics that the group subscribes to or has offsets in.
void NoteAllReading(Group& group, const Topics& topics);
// Writes the numbers that no offset has, unless the group's record has just these.
void StoreSights(Core& core, Group& group, const Topics& topics);

PartitionRange AddedPartitions(const GroupOffsets& offsets, const Topics& topics, const std::string& name);

}  // namespace chronik::groups
