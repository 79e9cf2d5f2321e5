// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/kept_topic.h"

#include <chrono>

#include "kernel/metadata/command_wire.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::metadata {
namespace {

constexpr size_t kArchivedRangeBytes = 3 * 8 + 1;

WallTime TakeWallTime(WireReader* in) { return WallTime(std::chrono::milliseconds(in->Take<int64_t>())); }

}  // namespace

void PutArchivedRange(WireWriter* out, const ArchivedRange& range) {
  out->Put(range.start);
  out->Put(range.end);
  out->Put(range.bytes);
  out->Put(static_cast<uint8_t>(range.complete));
}

ArchivedRange TakeArchivedRange(WireReader* in) {
  const ArchivedRange range{in->TakeId<Offset>(), in->TakeId<Offset>(), in->Take<uint64_t>(), TakeBool(in)};
  if (range.start < Offset(0) || range.end < range.start) in->Fail();
  return range;
}

void PutKeptTopic(WireWriter* out, const KeptTopic& topic) {
  out->Put(topic.id);
  out->Put(topic.name);
  PutConfigs(out, topic.configs);
  out->Put(topic.replicas);
  out->Put(topic.deleted_at.time_since_epoch().count());
  out->Put(topic.expires_at.time_since_epoch().count());
  out->Put(topic.origin);
  out->PutCount(topic.partitions.size());
  for (const KeptPartition& partition : topic.partitions) {
    out->Put(partition.group);
    PutArchivedRange(out, partition.archived);
  }
}

KeptTopic TakeKeptTopic(WireReader* in) {
  KeptTopic topic{.id = in->TakeTopicId(),
                  .name = in->TakeString(kMaxTopicNameBytes),
                  .configs = TakeConfigs(in),
                  .replicas = in->Take<uint8_t>(),
                  .deleted_at = TakeWallTime(in),
                  .expires_at = TakeWallTime(in),
                  .origin = in->TakeString(kMaxHostBytes)};
  topic.partitions.resize(in->TakeCount(kMaxPartitionsPerTopic, kArchivedRangeBytes));
  for (KeptPartition& partition : topic.partitions) partition = {in->TakeId<GroupId>(), TakeArchivedRange(in)};
  return topic;
}

void PutDeleteAndKeepTopic(WireWriter* out, const DeleteAndKeepTopic& command) {
  out->Put(command.id);
  out->Put(command.deleted_at.time_since_epoch().count());
  out->Put(command.expires_at.time_since_epoch().count());
  out->PutCount(command.archived.size());
  for (const ArchivedRange& range : command.archived) PutArchivedRange(out, range);
  if (command.attempt > 0) out->Put(command.attempt);
}

DeleteAndKeepTopic TakeDeleteAndKeepTopic(WireReader* in) {
  DeleteAndKeepTopic command{in->TakeTopicId(), TakeWallTime(in), TakeWallTime(in), {}};
  command.archived.resize(in->TakeCount(kMaxPartitionsPerTopic, kArchivedRangeBytes));
  for (ArchivedRange& range : command.archived) range = TakeArchivedRange(in);
  return command;
}

DeleteAndKeepTopic TakeDeleteFrozenTopic(WireReader* in) {
  DeleteAndKeepTopic command = TakeDeleteAndKeepTopic(in);
  command.attempt = in->Take<uint64_t>();
  if (command.attempt == 0) in->Fail();
  return command;
}

}  // namespace chronik::metadata
