// SPDX-License-Identifier: Apache-2.0
// Serves share groups on a node: their protocol in the coordinators, their sessions, and the delivery of records.
//
// Reader's order: pure/delivery.h, queue.h, share_fetch.h, order_channel.h, dead_letter_writer.h.
#pragma once

#include <vector>

#include "features/queues/conditions.h"
#include "features/queues/held_survey.h"
#include "features/queues/order_channel.h"
#include "features/queues/queues.h"
#include "features/queues/share_sessions.h"
#include "kernel/broker/broker_node.h"

namespace chronik::queues {

class QueueService final : public broker::Service {
 public:
  // Sessions get one half of `bytes_max`, and record locks the other.
  QueueService(broker::BrokerNode& node, size_t bytes_max);

  // The next two run on the shard `here` and call back there, never inside the call, with an outcome for each item.
  // Locks records for a member. Waits as a consumer's fetch does, and in turn with the other members.
  void Fetch(ShardId here, model::ShareFetchRequest request, Callback<std::vector<model::ShareFetchOutcome>> done);
  // Calls back once the acknowledgements are committed.
  void Acknowledge(ShardId here, std::vector<model::ShareAcknowledgeItem> items,
                   Callback<std::vector<model::ShareAcknowledgeOutcome>> done);
  // Like Acknowledge, but without an outcome: a lock that stays expires.
  void Release(ShardId here, api::ShareSessions::Releases releases);

  api::ShareSessions& sessions() { return sessions_; }
  HeldSurvey& held() { return held_; }

  std::string_view name() const override { return "queues"; }
  std::span<const health::Condition> conditions() const override { return kConditions; }
  std::vector<model::Finding> Findings() const override;
  void OnReady(GroupId partition) override { queues_.OnReady(partition); }
  void OnLeadershipLost(GroupId partition) override { queues_.OnLeadershipLost(partition); }
  void OnClosing(GroupId partition) override { queues_.OnLeadershipLost(partition); }

 private:
  Queues queues_;
  OrderChannel orders_{queues_};
  api::ShareSessions sessions_;
  HeldSurvey held_{queues_, sessions_};
};

}  // namespace chronik::queues
