// SPDX-License-Identifier: Apache-2.0
// AlterShareGroupOffsets (key 91, KIP-932): sets the start offsets of a share group without members, which may be new.

#include "kernel/protocol/generated/alter_share_group_offsets.h"
#include <format>

#include "features/queues/node/apis.h"
#include "features/queues/node/share_call.h"
#include "kernel/api/group_call.h"
#include "kernel/api/lookup.h"

namespace chronik::api {

void HandleAlterShareGroupOffsets(CallPtr call) {
  using Response = protocol::AlterShareGroupOffsetsResponse;
  protocol::AlterShareGroupOffsetsRequest request;
  if (!call->Decode(&request) || !AdmitShareRequest<Response>(*call, kReadGroup, request.group_id)) return;
  Response response;
  groups::AlterShareOffsets alter{request.group_id};
  for (const auto& [name, partitions] : request.topics) {
    const auto topic = FindTopic(*call->broker.cluster.image(), false, {}, name);
    const int16_t denied = call->access.Check(kReadTopic, name);
    response.responses.push_back({name, topic.ok() && denied == 0 ? (*topic)->id : TopicId(), {}});
    for (const auto& [partition, start] : partitions) {
      const int16_t code = CodeOfPartition(denied, topic.ok() ? FindPartition(**topic, partition) : topic.error());
      response.responses.back().partitions.push_back({partition, code, std::nullopt});
      if (code == 0) alter.starts[{name, partition}] = Offset(start);
    }
  }
  auto respond = [response = std::move(response), what = "share group '" + request.group_id + "'",
                  starts = alter.starts](CallPtr asked, const groups::OffsetDeleteReply& reply) mutable {
    response.error_code = ToCode(reply.error);
    for (const auto& [key, start] : starts) {
      const auto& [topic, partition] = key;
      asked->access.NotePart(what, std::format("{}={}", PartitionLabel(topic, partition), start.value),
                             response.error_code);
    }
    if (response.error_code != 0) response.responses.clear();
    asked->Reply(response);
  };
  AskGroup<groups::OffsetDeleteReply>(std::move(call), request.group_id, std::move(alter), std::move(respond));
}

}  // namespace chronik::api
