// SPDX-License-Identifier: Apache-2.0
// The steps that the handlers of share groups have in common.
#pragma once

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "features/queues/queue_service.h"
#include "kernel/api/call.h"
#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"

namespace chronik::api {

// False: `Response` was sent with the reason why the client cannot use this share group.
template <class Response>
bool AdmitShareRequest(Call& call, Permission permission, const std::string& group) {
  Response refusal;
  return call.Authorize(refusal, permission, group);
}

// A ShareFetch or a ShareAcknowledge, from its session to the commit of its acknowledgements.
class ShareCall {
 public:
  using Partition = ShareSessions::Partition;

  struct Outcome {
    int16_t code = 0;
    std::optional<std::string> message = {};
  };

  struct Target {
    int16_t code = 0;
    model::PartitionRef ref = {};
  };

  ShareCall(queues::QueueService& service, CallPtr call) : service_(service), call_(std::move(call)) {}

  // False: `Response` was sent with an error.
  template <class Response, class Request>
  bool Begin(const Request& request, ShareSessions::Request session, const char* mistake = nullptr) {
    key_ = session.key = {request.group_id.value_or(""), request.member_id.value_or("")};
    session.epoch = request.share_session_epoch;
    if (request.group_id && !AdmitShareRequest<Response>(*call_, kReadGroup, key_.first)) return false;
    for (const auto& topic : request.topics) {
      for (const auto& partition : topic.partitions) {
        for (const auto& batch : partition.acknowledgement_batches)
          AddBatch({topic.topic_id, partition.partition_index}, batch.first_offset, batch.last_offset,
                   batch.acknowledge_types, request.is_renew_ack);
      }
    }
    const Outcome entered = EnterSession(std::move(session), mistake);
    if (entered.code == 0) return true;
    Response refusal;
    refusal.error_code = entered.code;
    refusal.error_message = entered.message;
    call_->Reply(refusal);
    return false;
  }

  // `done` keeps this object alive, and may run inside the call.
  void Acknowledge(Task done);

  // Checks the client's right, too.
  Target Find(const Partition& partition) const;
  // Clients retry at few errors of a partition, so all that may pass become one of those.
  static Outcome ToOutcome(const std::optional<Error>& error);

  // Adds a partition to the response; one that has moved names its leader. Call it in ascending order.
  // franz-go follows the leader that comes with any error, so the default of 0 must not go with one.
  template <class Response>
  auto& AddPartition(Response& response, const Partition& partition, std::initializer_list<int16_t> codes) const {
    if (response.responses.empty() || response.responses.back().topic_id != partition.first)
      response.responses.emplace_back().topic_id = partition.first;
    auto& out = response.responses.back().partitions.emplace_back();
    out.partition_index = partition.second;
    if (std::ranges::any_of(codes, [](int16_t code) { return code != 0; })) out.current_leader = {-1, -1};
    if (std::ranges::count(codes, ToCode(ErrorCode::kNotLeader)) == 0) return out;
    const model::LeaderInfo leader = call_->broker.cluster.leader(Find(partition).ref.group);
    const metadata::Broker* const broker = call_->broker.cluster.image()->FindBroker(leader.leader);
    if (broker == nullptr || broker->id == call_->broker.cluster.settings().node_id) return out;
    out.current_leader = {static_cast<int32_t>(broker->id.value), leader.epoch};
    constexpr auto kId = &Response::NodeEndpoint::node_id;
    if (std::ranges::count(response.node_endpoints, out.current_leader.leader_id, kId) == 0)
      AddBroker(*call_, *broker, kId, response.node_endpoints);
    return out;
  }

  queues::QueueService& service() const { return service_; }
  Call& call() const { return *call_; }
  const ShareSessions::Key& key() const { return key_; }
  const ShareSessions::Turn& turn() const { return turn_; }
  const std::map<Partition, Outcome>& acknowledged() const { return acknowledged_; }
  std::chrono::milliseconds lock_duration() const;

 private:
  void AddBatch(const Partition& partition, int64_t first, int64_t last, const std::vector<int8_t>& types,
                bool may_renew);
  Outcome EnterSession(ShareSessions::Request request, const char* mistake);

  queues::QueueService& service_;
  const CallPtr call_;
  ShareSessions::Key key_;
  ShareSessions::Turn turn_;
  std::map<Partition, std::vector<share::Acknowledgement>> ranges_;
  std::map<Partition, Outcome> acknowledged_;
};

}  // namespace chronik::api
