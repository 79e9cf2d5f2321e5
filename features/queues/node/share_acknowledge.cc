// SPDX-License-Identifier: Apache-2.0
// ShareAcknowledge (key 79, KIP-932): accepts, releases, rejects or renews records, and may close the share session.
#include <memory>
#include <vector>

#include "features/queues/node/apis.h"
#include "features/queues/node/share_call.h"
#include "kernel/protocol/generated/share_acknowledge.h"

namespace chronik::api {

void HandleShareAcknowledge(queues::QueueService& service, CallPtr call) {
  protocol::ShareAcknowledgeRequest request;
  if (!call->Decode(&request)) return;
  const auto work = std::make_shared<ShareCall>(service, std::move(call));
  if (!work->Begin<protocol::ShareAcknowledgeResponse>(request, {})) return;
  std::vector<ShareCall::Partition> named;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) named.emplace_back(topic.topic_id, partition.partition_index);
  }
  work->Acknowledge([work, named = std::move(named)] {
    auto outcomes = work->acknowledged();
    for (const ShareCall::Partition& partition : named) {
      if (!outcomes.contains(partition)) outcomes[partition].code = work->Find(partition).code;
    }
    protocol::ShareAcknowledgeResponse response;
    response.acquisition_lock_timeout_ms = static_cast<int32_t>(work->lock_duration().count());
    for (const auto& [partition, outcome] : outcomes) {
      auto& out = work->AddPartition(response, partition, {outcome.code});
      out.error_code = outcome.code;
      out.error_message = outcome.message;
    }
    work->call().Reply(response);
  });
}

}  // namespace chronik::api
