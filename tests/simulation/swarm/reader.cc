// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/reader.h"

#include <algorithm>
#include <utility>

#include "kernel/partition/entries/loss.h"
#include "tests/simulation/swarm/audit.h"

namespace chronik::sim::swarm {

void CommitOffset(Client& client, const std::string& group, const std::string& topic, Offset offset) {
  groups::OffsetCommit commit;
  commit.group = group;
  commit.topics.push_back({topic, {{0, offset.value, -1, {}}}});
  client.Await(group + " cannot commit", [&] {
    const auto response = client.AskGroup(group, commit);
    return response &&
           std::get<groups::OffsetCommitReply>(*response).partitions.front().error == groups::GroupError::kNone;
  });
}

Offset AwaitEnd(Client& client, const model::PartitionRef& ref) {
  const replica::Replica* leader = nullptr;
  client.Await("group " + std::to_string(ref.group.value) + " has no leader", [&] {
    leader = client.ReplicaAt(client.LeaderOf(ref.group), ref.group);
    return leader != nullptr && leader->is_ready();
  });
  return leader->log_end_offset();
}

Reader::Reader(World& world, std::string topic, Offset offset)
    : world_(world), group_("reader" + std::to_string(++world.last_number)), topic_(std::move(topic)), offset_(offset) {
  CommitOffset(world.client, group_, topic_, offset);
  world.client.AwaitSettled();
}

// Before that version, a coordinator may not hear of the loss.
void Reader::ExpectToGoOn(Offset end) const {
  if (world_.cluster.NewestImage()->cluster_version() < partition::kLossEntryVersion) return;
  const Offset expected = std::min(offset_, end);
  std::string what;
  world_.client.Await(what, [&] {
    const Offset offset(CommittedOffset(world_.client, group_, topic_));
    what = group_ + (offset > expected ? " skips records" : " is set back") + ": it is at " +
           std::to_string(offset.value) + " instead of " + std::to_string(expected.value);
    return offset == expected;
  });
}

void Reader::ExpectToKeep(Offset offset) {
  offset_ = offset;
  CommitOffset(world_.client, group_, topic_, offset);
  for (size_t slot = 0; slot < world_.cluster.size(); ++slot) world_.cluster.Shutdown(slot, 1ms);
  world_.client.Sleep(1s);
  world_.client.AwaitSettled();
  ExpectToGoOn(offset);
}

}  // namespace chronik::sim::swarm
