// SPDX-License-Identifier: Apache-2.0
// CreateTopics (key 19).
#include "kernel/protocol/generated/create_topics.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "kernel/api/config_values.h"
#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;

// The assignment by partition number, which must be 0 .. n-1, each once.
Result<std::vector<std::vector<NodeId>>> Assignment(const CreateTopicsRequest::CreatableTopic& topic) {
  std::map<int32_t, std::vector<NodeId>> by_partition;
  for (const auto& assigned : topic.assignments) {
    auto& nodes = by_partition[assigned.partition_index];
    if (!nodes.empty()) return Error{ErrorCode::kInvalidReplicaAssignment, "a partition is assigned twice"};
    for (const int32_t id : assigned.broker_ids) {
      if (id < 0) return Error{ErrorCode::kInvalidReplicaAssignment, "broker ids are not negative"};
      nodes.emplace_back(static_cast<uint64_t>(id));
    }
  }
  std::vector<std::vector<NodeId>> out;
  for (auto& [partition, nodes] : by_partition) {
    if (partition != static_cast<int32_t>(out.size())) {
      return Error{ErrorCode::kInvalidReplicaAssignment, "partitions are numbered from 0 without a gap"};
    }
    out.push_back(std::move(nodes));
  }
  return out;
}

// From the request rather than the metadata, so that validate_only shows the configs, too.
void AddConfigs(const Call& call, const CreateTopicsRequest::CreatableTopic& asked,
                CreateTopicsResponse::CreatableTopicResult& out) {
  if (!call.access.Allows(kDescribeConfigsTopic, asked.name)) {
    out.topic_config_error_code = protocol::ToInt16(protocol::KafkaError::kTopicAuthorizationFailed);
    out.num_partitions = out.replication_factor = -1;
    return;
  }
  const metadata::ImagePtr image = call.broker.cluster.image();
  metadata::Topic topic;
  topic.partitions.emplace_back().replicas.resize(static_cast<size_t>(out.replication_factor));
  for (const auto& config : asked.configs) topic.configs[config.name] = config.value.value_or("");
  static_cast<void>(metadata::AddDefaultPolicy(asked.name, call.broker.cluster.settings().static_configs,
                                               image->cluster_version(), topic.configs));
  out.configs.emplace();
  for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
    if (!IsShown(*image, topic, key)) continue;
    ConfigValue value = TopicConfigValues(call.broker.cluster.settings(), *image, topic, key).front();
    out.configs->push_back(
        {std::string(key.name), std::move(value.value), false, static_cast<int8_t>(value.source), false});
  }
}

// Returns false after it has put the reason into `out`.
bool Admit(Call& call, const CreateTopicsRequest& request, const CreateTopicsRequest::CreatableTopic& topic,
           CreateTopicsResponse::CreatableTopicResult& out) {
  constexpr int16_t kFirstWithQuotaError = 6;
  if (request.validate_only) return true;
  const int64_t partitions = !topic.assignments.empty() ? std::ssize(topic.assignments)
                             : topic.num_partitions < 0 ? call.broker.cluster.settings().default_partitions
                                                        : topic.num_partitions;
  // A request that is bound to fail costs no quota.
  const bool fails = call.broker.cluster.image()->FindTopic(topic.name) ||
                     std::cmp_greater(partitions, metadata::kMaxPartitionsPerCommand);
  if (!fails && !call.throttle.AdmitMutations(partitions, call.version() >= kFirstWithQuotaError)) {
    SetError(out, MutationsThrottled());
    return false;
  }
  call.access.NoteChange("topic '" + topic.name + "' with " + std::to_string(partitions) + " partitions");
  return true;
}

}  // namespace

void HandleCreateTopics(CallPtr call) {
  CreateTopicsRequest request;
  if (!call->Decode(&request)) return;
  CreateTopicsResponse response;
  std::vector<model::NewTopic> topics;
  std::vector<size_t> places;
  const bool may_create_all = call->access.Allows(kCreateCluster);
  std::map<std::string, int> times;
  for (const auto& topic : request.topics) ++times[topic.name];
  DropRepeated(request.topics, [](const auto& topic) { return topic.name; });
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    if (times[topic.name] == 1 && !may_create_all && IsDenied(out, call->access.Check(kCreateTopic, topic.name)))
      continue;
    auto assignment = Assignment(topic);
    // The broker makes an internal topic, with settings that keep what is in it. Tools ignore that a topic exists.
    if (metadata::IsInternalTopic(topic.name)) {
      assignment = call->broker.cluster.image()->FindTopic(topic.name)
                       ? Error{ErrorCode::kTopicExists, "topic '" + topic.name + "' already exists"}
                       : Error{ErrorCode::kInvalidTopicName, "'" + topic.name + "' is an internal topic"};
    }
    if (times[topic.name] > 1 || !assignment.ok()) {
      out.error_code = assignment.ok() ? ToCode(ErrorCode::kInvalidArgument) : ToCode(assignment.error().code);
      out.error_message = assignment.ok() ? "the topic is named more than once" : assignment.error().message;
      continue;
    }
    if (!Admit(*call, request, topic, out)) continue;
    model::NewTopic wanted{topic.name, topic.num_partitions, topic.replication_factor, *std::move(assignment), {}};
    for (const auto& config : topic.configs) wanted.configs.emplace_back(config.name, config.value);
    topics.push_back(std::move(wanted));
    places.push_back(response.topics.size() - 1);
  }
  for (auto& one : topics) one.principal = call->session.principal();
  broker::Broker& broker = call->broker;
  broker.topics.CreateTopics(std::move(topics), request.validate_only, std::chrono::milliseconds(request.timeout_ms),
                             [call = std::move(call), response = std::move(response), asked = std::move(request.topics),
                              places = std::move(places)](std::vector<model::CreateTopicOutcome> outcomes) mutable {
                               for (size_t i = 0; i < outcomes.size(); ++i) {
                                 auto& out = response.topics[places[i]];
                                 out.error_code = ToCode(outcomes[i].error);
                                 call->access.NoteResult(out.error_code);
                                 out.error_message = ToMessage(outcomes[i].error);
                                 if (outcomes[i].error) continue;
                                 out.topic_id = outcomes[i].id;
                                 out.num_partitions = outcomes[i].partition_count;
                                 out.replication_factor = outcomes[i].replication_factor;
                                 AddConfigs(*call, asked[places[i]], out);
                               }
                               call->Reply(response);
                             });
}

}  // namespace chronik::api
