// SPDX-License-Identifier: Apache-2.0
// DeleteShareGroupOffsets (key 92, KIP-932): a share group without members forgets its progress in topics.
#include <algorithm>

#include "features/queues/node/apis.h"
#include "features/queues/node/share_call.h"
#include "kernel/api/group_call.h"
#include "kernel/protocol/generated/delete_share_group_offsets.h"

namespace chronik::api {

void HandleDeleteShareGroupOffsets(CallPtr call) {
  using Response = protocol::DeleteShareGroupOffsetsResponse;
  protocol::DeleteShareGroupOffsetsRequest request;
  if (!call->Decode(&request) || !AdmitShareRequest<Response>(*call, kDeleteGroup, request.group_id)) return;
  Response response;
  groups::DeleteShareOffsets deletion{request.group_id};
  for (const auto& [name] : request.topics) {
    response.responses.emplace_back().topic_name = name;
    if (!IsDenied(response.responses.back(), call->access.Check(kReadTopic, name))) deletion.topics.insert(name);
  }
  auto respond = [response = std::move(response), what = "share group '" + request.group_id + "'"](
                     CallPtr asked, const groups::OffsetDeleteReply& reply) mutable {
    response.error_code = ToCode(reply.error);
    if (response.error_code != 0) {
      response.responses.clear();
      asked->access.NoteChange(what);
    }
    for (auto& out : response.responses) {
      if (out.error_code != 0) continue;
      const metadata::TopicPtr topic = asked->broker.cluster.image()->FindTopic(out.topic_name);
      if (!topic || std::ranges::binary_search(reply.partitions, out.topic_name, {}, &groups::PartitionResult::topic)) {
        SetError(out, {ErrorCode::kUnknownTopic, "the group has no offsets in this topic"});
      } else {
        out.topic_id = topic->id;
      }
      asked->access.NotePart(what, out.topic_name, out.error_code);
    }
    asked->Reply(response);
  };
  AskGroup<groups::OffsetDeleteReply>(std::move(call), request.group_id, std::move(deletion), std::move(respond));
}

}  // namespace chronik::api
