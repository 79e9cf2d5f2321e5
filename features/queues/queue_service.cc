// SPDX-License-Identifier: Apache-2.0
#include "features/queues/queue_service.h"

#include <memory>
#include <utility>

#include "features/queues/pure/share_protocol.h"
#include "features/queues/share_fetch.h"
#include "kernel/coordinator/coordinators.h"
#include "kernel/partition/scatter.h"

namespace chronik::queues {

QueueService::QueueService(broker::BrokerNode& node, size_t bytes_max)
    : queues_(node.controller().context(), bytes_max / 2), sessions_(bytes_max / 2) {
  const auto send = [this](ShardId here, std::string group, auto orders, Duration patience, auto done) {
    orders_.Send(here, {std::move(group), std::move(orders)}, patience, std::move(done));
  };
  node.coordinators().AddGroupType(&groups::ShareProtocol::Make);
  node.coordinators().SendShareOrdersWith(send);
}

void QueueService::Fetch(ShardId here, model::ShareFetchRequest request,
                         Callback<std::vector<model::ShareFetchOutcome>> done) {
  Executor& executor = queues_.context().shards.at(here).executor;
  CHRONIK_CHECK_THREAD(executor);
  std::make_shared<ShareFetch>(queues_, executor, std::move(request), std::move(done))->Start();
}

void QueueService::Acknowledge(ShardId here, std::vector<model::ShareAcknowledgeItem> items,
                               Callback<std::vector<model::ShareAcknowledgeOutcome>> done) {
  const auto acknowledge = [this](auto&, const auto& item, auto answer) {
    const auto queue = queues_.Open(item.partition.group, item.group);
    if (!queue.ok()) return answer({queue.error()});
    (*queue)->Acknowledge(item,
                          [answer = std::move(answer)](const Status& status) mutable { answer({ErrorOf(status)}); });
  };
  const partition::ShardMap shards = queues_.context().shards;
  partition::Scatter(shards, shards.at(here).executor, std::move(items), std::move(done), acknowledge);
}

void QueueService::Release(ShardId here, api::ShareSessions::Releases releases) {
  if (!releases.empty()) Acknowledge(here, std::move(releases), [](const auto&) {});
}

std::vector<model::Finding> QueueService::Findings() const {
  std::vector<model::Finding> findings;
  for (const auto& finding : {queues_.letters().failures().first(), queues_.stalls().first()}) {
    if (finding) findings.push_back(*finding);
  }
  return findings;
}

}  // namespace chronik::queues
