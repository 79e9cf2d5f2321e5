// SPDX-License-Identifier: Apache-2.0
// CreatePartitions (key 37).
#include "kernel/protocol/generated/create_partitions.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

// Returns false after it has put the reason into `out`.
bool AdmitGrowth(Call& call, const protocol::CreatePartitionsRequest::CreatePartitionsTopic& topic, bool validate_only,
                 protocol::CreatePartitionsResponse::CreatePartitionsTopicResult& out) {
  constexpr int16_t kFirstWithQuotaError = 3;
  if (IsDenied(out, call.access.Check(kAlterTopic, topic.name))) return false;
  const metadata::TopicPtr known = call.broker.cluster.image()->FindTopic(topic.name);
  if (validate_only) return true;
  const int64_t added =
      known ? std::min<int64_t>(topic.count - std::ssize(known->partitions), metadata::kMaxPartitionsPerCommand) : 0;
  if (!call.throttle.AdmitMutations(added, call.version() >= kFirstWithQuotaError)) {
    SetError(out, MutationsThrottled());
    return false;
  }
  call.access.NoteChange("topic '" + topic.name + "' to " + std::to_string(topic.count) + " partitions");
  return true;
}

}  // namespace

void HandleCreatePartitions(CallPtr call) {
  protocol::CreatePartitionsRequest request;
  if (!call->Decode(&request)) return;
  protocol::CreatePartitionsResponse response;
  std::vector<model::NewPartitions> topics;
  std::vector<size_t> places;
  std::map<std::string, int> times;
  for (const auto& topic : request.topics) ++times[topic.name];
  DropRepeated(request.topics, [](const auto& topic) { return topic.name; });
  for (const auto& topic : request.topics) {
    response.results.emplace_back().name = topic.name;
    if (times[topic.name] > 1) {
      SetError(response.results.back(), {ErrorCode::kInvalidArgument, "the topic is named more than once"});
      continue;
    }
    if (!AdmitGrowth(*call, topic, request.validate_only, response.results.back())) continue;
    places.push_back(response.results.size() - 1);
    model::NewPartitions wanted{topic.name, topic.count, {}};
    if (topic.assignments) {
      for (const auto& assigned : *topic.assignments) {
        auto& nodes = wanted.assignment.emplace_back();
        for (const int32_t id : assigned.broker_ids) nodes.emplace_back(static_cast<uint64_t>(std::max(id, 0)));
      }
    }
    topics.push_back(std::move(wanted));
  }
  for (auto& one : topics) one.principal = call->session.principal();
  broker::Broker& broker = call->broker;
  broker.topics.CreatePartitions(std::move(topics), request.validate_only,
                                 std::chrono::milliseconds(request.timeout_ms),
                                 [call = std::move(call), response = std::move(response),
                                  places = std::move(places)](std::vector<std::optional<Error>> outcomes) mutable {
                                   for (size_t i = 0; i < outcomes.size(); ++i) {
                                     response.results[places[i]].error_code = ToCode(outcomes[i]);
                                     response.results[places[i]].error_message = ToMessage(outcomes[i]);
                                     call->access.NoteResult(ToCode(outcomes[i]));
                                   }
                                   call->Reply(response);
                                 });
}

}  // namespace chronik::api
