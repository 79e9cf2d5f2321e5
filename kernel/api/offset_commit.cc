// SPDX-License-Identifier: Apache-2.0
// OffsetCommit (key 8): how far a group has come. Of a topic that does not exist nothing is kept, as with Kafka.
#include "kernel/protocol/generated/offset_commit.h"

#include <memory>
#include <utility>

#include "kernel/api/errors.h"
#include "kernel/api/group_call.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;

constexpr int16_t kFirstWithTopicIds = 10;

groups::OffsetCommit ToCommit(const Call& call, const OffsetCommitRequest& request) {
  groups::OffsetCommit commit;
  commit.group = request.group_id;
  commit.member = request.member_id;
  commit.instance = request.group_instance_id;
  commit.generation = request.generation_id_or_member_epoch;
  commit.version = call.version();
  if (request.retention_time_ms >= 0) commit.retention = groups::Milliseconds(request.retention_time_ms);
  return commit;
}

using Places = std::vector<std::pair<size_t, size_t>>;  // of what was asked of the coordinator, in the response

void Respond(CallPtr call, OffsetCommitResponse response, const Places& places,
             const groups::OffsetCommitReply& reply) {
  for (size_t i = 0; i < places.size(); ++i)
    response.topics[places[i].first].partitions[places[i].second].error_code = ToCode(reply.partitions[i].error);
  call->Reply(response);
}

// A commit from outside the group is a reset of its offsets, or the progress of a consumer that assigns partitions to
// itself. The protocol does not tell them apart, so those of one connection are a series.
void AuditCommit(Call& call, const groups::OffsetCommit& commit, const groups::OffsetCommitReply& reply) {
  const std::string what = "offsets of group '" + commit.group + "'";
  call.access.NoteSeries(call.origin.peer + ' ' + commit.group);
  auto result = reply.partitions.begin();
  for (const auto& [topic, partitions, id] : commit.topics) {
    for (const auto& p : partitions)
      call.access.NotePart(what, PartitionLabel(topic, p.partition) + "=" + std::to_string(p.offset),
                           ToCode((result++)->error));
  }
}

}  // namespace

void HandleOffsetCommit(CallPtr call) {
  OffsetCommitRequest request;
  if (!call->Decode(&request)) return;
  const metadata::ImagePtr image = call->broker.cluster.image();
  groups::OffsetCommit commit = ToCommit(*call, request);
  OffsetCommitResponse response;
  Places places;
  const int16_t all_denied = call->access.Check(kReadGroup, request.group_id);
  bool some_denied = all_denied != 0;
  for (const auto& topic : request.topics) {
    const auto found = FindTopic(*image, call->version() >= kFirstWithTopicIds, topic.topic_id, topic.name);
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    const int16_t denied = all_denied != 0 ? all_denied : CheckTopic(call->access, kReadTopic, found, topic.name);
    some_denied |= denied != 0;
    if (found.ok() && denied == 0) commit.topics.push_back({(*found)->name, {}, (*found)->id});
    for (const auto& p : topic.partitions) {
      const auto known = found.ok() ? FindPartition(**found, p.partition_index) : found.error();
      out.partitions.push_back({p.partition_index, CodeOfPartition(denied, known)});
      if (out.partitions.back().error_code != 0) continue;
      places.emplace_back(response.topics.size() - 1, out.partitions.size() - 1);
      commit.topics.back().partitions.push_back(
          {p.partition_index, p.committed_offset, p.committed_leader_epoch, p.committed_metadata});
    }
  }
  if (some_denied && places.empty()) return call->Reply(response);
  auto audited = commit.member.empty() && call->services.security().audit != nullptr
                     ? std::make_shared<const groups::OffsetCommit>(commit)
                     : nullptr;
  AskGroup<groups::OffsetCommitReply>(
      std::move(call), request.group_id, std::move(commit),
      [response = std::move(response), places = std::move(places), audited = std::move(audited)](
          CallPtr asked, const groups::OffsetCommitReply& reply) mutable {
        if (audited) AuditCommit(*asked, *audited, reply);
        Respond(std::move(asked), std::move(response), places, reply);
      });
}

}  // namespace chronik::api
