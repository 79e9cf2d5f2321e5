// SPDX-License-Identifier: Apache-2.0
#include "features/queues/node/share_call.h"

#include <format>
#include <utility>

#include "features/queues/pure/share_config.h"
#include "kernel/api/lookup.h"
#include "kernel/protocol/generated/share_fetch.h"

namespace chronik::api {

void ShareCall::AddBatch(const Partition& partition, int64_t first, int64_t last, const std::vector<int8_t>& types,
                         bool may_renew) {
  std::vector<share::Acknowledgement>& ranges = ranges_[partition];
  const auto refuse = [&](const char* why) {
    acknowledged_[partition] = {ToCode(ErrorCode::kInvalidArgument),
                                std::format("offsets {} to {}{}", first, last, why)};
  };
  if (first < (ranges.empty() ? 0 : ranges.back().end.value) || last < first || last == INT64_MAX)
    return refuse(" are out of order");
  if (types.size() != 1 && std::ssize(types) != last - first + 1)
    return refuse(" need one acknowledge type, or one each");
  Offset at(first);
  for (const int8_t type : types) {
    const auto verdict = static_cast<share::Verdict>(type);
    if (type < 0 || verdict > (may_renew ? share::Verdict::kRenew : share::Verdict::kReject))
      return refuse(" have an acknowledge type that this request does not allow");
    if (ranges.empty() || ranges.back().end != at || ranges.back().verdict != verdict)
      ranges.push_back({at, at, verdict});
    ranges.back().end = at = types.size() == 1 ? Offset(last + 1) : at + 1;
  }
}

ShareCall::Outcome ShareCall::EnterSession(ShareSessions::Request request, const char* mistake) {
  constexpr size_t kMemberIdBytesMax = 36;  // Kafka's limit
  const bool opens = request.epoch == ShareSessions::kOpeningEpoch;
  const bool may_open = call_->header.api_key == protocol::ShareFetchRequest::kApiKey;
  if (key_.first.empty() || key_.first.size() > groups::kMaxGroupNameBytes)
    mistake = "the group id needs 1 to 1000 bytes";
  if (key_.second.empty() || key_.second.size() > kMemberIdBytesMax) mistake = "the member id needs 1 to 36 bytes";
  if (opens && may_open && !ranges_.empty()) mistake = "the first request of a session cannot acknowledge";
  if (mistake != nullptr) return {ToCode(ErrorCode::kInvalidArgument), mistake};
  if (opens && !may_open)
    return {protocol::ToInt16(protocol::KafkaError::kInvalidShareSessionEpoch), "only ShareFetch opens a session"};

  request.connection = &call_->session;
  turn_ = service_.sessions().Begin(request);
  if (turn_.error == protocol::KafkaError::kShareSessionLimitReached) {
    service_.Release(call_->shard, std::move(turn_.releases));
    return {protocol::ToInt16(turn_.error),
            "the share sessions of this broker have used up their part of broker.memory_budget"};
  }
  if (opens)
    call_->session.closed.OnEnd([&service = service_, shard = call_->shard, connection = request.connection] {
      service.Release(shard, service.sessions().OnClosed(connection));
    });
  return {protocol::ToInt16(turn_.error)};
}

void ShareCall::Acknowledge(Task done) {
  std::vector<model::ShareAcknowledgeItem> items;
  std::vector<Outcome*> slots;
  for (auto& [partition, ranges] : std::exchange(ranges_, {})) {
    const Target target = Find(partition);
    Outcome& outcome = acknowledged_.try_emplace(partition, Outcome{target.code}).first->second;
    if (outcome.code != 0) continue;
    items.push_back({target.ref, key_.first, turn_.holder, std::move(ranges)});
    slots.push_back(&outcome);
  }
  std::ranges::move(turn_.releases, std::back_inserter(items));
  if (items.empty()) return done();
  service_.Acknowledge(call_->shard, std::move(items),
                       [slots = std::move(slots), done = std::move(done)](const auto& outcomes) mutable {
                         for (size_t i = 0; i < slots.size(); ++i) *slots[i] = ToOutcome(outcomes[i].error);
                         done();
                       });
}

ShareCall::Target ShareCall::Find(const Partition& partition) const {
  const auto topic = FindTopic(*call_->broker.cluster.image(), true, partition.first, "");
  const auto ref = topic.ok() ? FindPartition(**topic, partition.second) : Result<model::PartitionRef>(topic.error());
  return {CodeOfPartition(CheckTopic(call_->access, kReadTopic, topic, ""), ref),
          ref.ok() ? *ref : model::PartitionRef()};
}

ShareCall::Outcome ShareCall::ToOutcome(const std::optional<Error>& error) {
  if (!error) return {};
  const bool kept = error->code == ErrorCode::kInvalidRecordState || ToCode(error->code) == ToCode(ErrorCode::kStorage);
  return {ToCode(kept ? error->code : ErrorCode::kNotLeader), error->message};
}

std::chrono::milliseconds ShareCall::lock_duration() const {
  const broker::ClusterView& cluster = call_->broker.cluster;
  return metadata::ShareSettingsOf(*cluster.image(), cluster.settings().static_configs, key_.first).lock_duration;
}

}  // namespace chronik::api
