// SPDX-License-Identifier: Apache-2.0
// OffsetDelete (key 47): offsets of topics that a group no longer uses.
#include "kernel/protocol/generated/offset_delete.h"

#include <utility>

#include "kernel/api/errors.h"
#include "kernel/api/group_call.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::OffsetDeleteResponse;
using Places = std::vector<std::pair<size_t, size_t>>;  // of what was asked of the coordinator, in the response

void Respond(CallPtr call, OffsetDeleteResponse response, const Places& places, const std::string& group,
             const groups::OffsetDeleteReply& reply) {
  response.error_code = ToCode(reply.error);
  const std::string what = "offsets of group '" + group + "'";
  for (size_t i = 0; i < places.size(); ++i) {
    auto& topic = response.topics[places[i].first];
    auto& out = topic.partitions[places[i].second];
    out.error_code = response.error_code != 0 ? response.error_code : ToCode(reply.partitions[i].error);
    call->access.NotePart(what, PartitionLabel(topic.name, out.partition_index), out.error_code);
  }
  if (response.error_code != 0) response.topics.clear();
  call->Reply(response);
}

}  // namespace

void HandleOffsetDelete(CallPtr call) {
  protocol::OffsetDeleteRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(OffsetDeleteResponse(), kDeleteGroup, request.group_id)) return;
  const metadata::ImagePtr image = call->broker.cluster.image();
  groups::OffsetDelete remove{request.group_id, {}};
  OffsetDeleteResponse response;
  Places places;
  for (const auto& topic : request.topics) {
    const auto found = FindTopic(*image, false, {}, topic.name);
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    const int16_t denied = call->access.Check(kReadTopic, topic.name);
    if (found.ok() && denied == 0) remove.topics.push_back({topic.name, {}});
    for (const auto& p : topic.partitions) {
      const auto known = found.ok() ? FindPartition(**found, p.partition_index) : found.error();
      out.partitions.push_back({p.partition_index, CodeOfPartition(denied, known)});
      if (out.partitions.back().error_code != 0) continue;
      places.emplace_back(response.topics.size() - 1, out.partitions.size() - 1);
      remove.topics.back().partitions.push_back(p.partition_index);
    }
  }
  AskGroup<groups::OffsetDeleteReply>(
      std::move(call), request.group_id, std::move(remove),
      [response = std::move(response), places = std::move(places), group = request.group_id](
          CallPtr asked, const groups::OffsetDeleteReply& reply) mutable {
        Respond(std::move(asked), std::move(response), places, group, reply);
      });
}

}  // namespace chronik::api
