// SPDX-License-Identifier: Apache-2.0
// A deleted topic whose archive is kept (archive.keep_deleted), and the commands that add and remove one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/wire.h"

namespace chronik::metadata {

// The archive of a partition, as its leader has reported it at the deletion. All zero if there was no leader.
struct ArchivedRange {
  Offset start{0};
  Offset end{0};
  uint64_t bytes = 0;
  bool complete = false;  // it is published, and has every record and the end of every transaction
  friend bool operator==(const ArchivedRange&, const ArchivedRange&) = default;
};

struct KeptPartition {
  GroupId group;
  ArchivedRange archived;
  friend bool operator==(const KeptPartition&, const KeptPartition&) = default;
};

struct KeptTopic {
  TopicId id;
  std::string name;
  std::map<std::string, std::string> configs;
  uint8_t replicas = 0;
  WallTime deleted_at;
  WallTime expires_at;
  std::string origin = {};  // the cluster that owns the objects, after a restore; empty: this cluster
  std::vector<KeptPartition> partitions = {};
  friend bool operator==(const KeptTopic&, const KeptTopic&) = default;
};
using KeptTopicPtr = std::shared_ptr<const KeptTopic>;

// A command: DeleteTopic, which leaves a KeptTopic.
struct DeleteAndKeepTopic {
  TopicId id;
  WallTime deleted_at;
  WallTime expires_at;
  std::vector<ArchivedRange> archived;  // by partition; without an attempt, it lacks those that were added meanwhile
  uint64_t attempt = 0;                 // see deletion_attempt.h; 0 before cluster version 5
  friend bool operator==(const DeleteAndKeepTopic&, const DeleteAndKeepTopic&) = default;
};

// A command: forgets a KeptTopic, whose objects the next sweep then deletes.
struct PurgeTopic {
  TopicId id;
  friend bool operator==(const PurgeTopic&, const PurgeTopic&) = default;
};

void PutArchivedRange(WireWriter* out, const ArchivedRange& range);
ArchivedRange TakeArchivedRange(WireReader* in);
void PutKeptTopic(WireWriter* out, const KeptTopic& topic);
KeptTopic TakeKeptTopic(WireReader* in);
void PutDeleteAndKeepTopic(WireWriter* out, const DeleteAndKeepTopic& command);
DeleteAndKeepTopic TakeDeleteAndKeepTopic(WireReader* in);
DeleteAndKeepTopic TakeDeleteFrozenTopic(WireReader* in);  // one with an attempt

}  // namespace chronik::metadata
