// SPDX-License-Identifier: Apache-2.0
// Metadata (key 3): brokers, topics, leaders; creates topics on first use where client and configuration allow it.
#include "kernel/protocol/generated/metadata.h"

#include <map>
#include <utility>
#include <vector>

#include "kernel/api/authorized_operations.h"
#include "kernel/api/errors.h"
#include "kernel/api/partition_answer.h"
#include "kernel/api/table.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;

constexpr std::chrono::seconds kAutoCreateTimeout{15};
constexpr int16_t kFirstThatAsksById = 12;

void AddTopic(const Call& call, const metadata::Topic& topic, bool with_operations, MetadataResponse& response) {
  auto& out = response.topics.emplace_back();
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = metadata::IsInternalTopic(topic.name);
  if (with_operations) out.topic_authorized_operations = kTopicOperations;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    FillPartition(call, topic.partitions[i], static_cast<int32_t>(i), out.partitions.emplace_back());
  }
}

void AddError(const MetadataRequest::MetadataRequestTopic& asked, int16_t code, MetadataResponse& response) {
  auto& out = response.topics.emplace_back();
  out.error_code = code;
  out.name = asked.name;
  out.topic_id = asked.topic_id;
}

// Are most brokers out of this node's reach?
bool IsCutOff(const metadata::MetadataImage& image, const MetadataResponse& response) {
  return response.brokers.size() * 2 < image.Brokers().size();
}

// Is what is asked for without a leader, as far as a node knows that is cut off? Then elsewhere there may be one, and
// librdkafka asks on where it is connected: a client of this node would never find it.
bool LeadersMayBeElsewhere(const MetadataResponse& response) {
  bool without = false;
  for (const auto& topic : response.topics) {
    without |= topic.error_code == ToCode(ErrorCode::kLeaderNotAvailable);
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id != -1) return false;
      without = true;
    }
  }
  return without;
}

// Why a topic is missing that could not be created. If it may be there after all, or soon, the client is to ask again:
// librdkafka then goes on with what it knows, but fails all messages to a topic that has another error.
ErrorCode WhyMissing(ErrorCode failure) {
  const bool passes =
      failure == ErrorCode::kTimedOut || failure == ErrorCode::kOverloaded || failure == ErrorCode::kShuttingDown;
  return passes ? ErrorCode::kLeaderNotAvailable : failure;
}

// `failed`: why topics could not be created, by name.
void Respond(CallPtr call, const MetadataRequest& request, const std::map<std::string, Error>& failed) {
  const metadata::ImagePtr image = call->broker.cluster.image();
  MetadataResponse response;
  for (const metadata::Broker& b : image->Brokers()) {
    if (!call->broker.cluster.IsAlive(b.id)) continue;
    auto& out = response.brokers.emplace_back();
    out.node_id = static_cast<int32_t>(b.id.value);
    out.host = b.host;
    out.port = b.port;
    if (!b.rack.empty()) out.rack = b.rack;
  }
  response.cluster_id = image->cluster_id();
  response.controller_id = static_cast<int32_t>(call->broker.cluster.settings().node_id.value);
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = kClusterOperations;
  const bool cut_off = IsCutOff(*image, response);
  const bool all = !request.topics || (call->version() == 0 && request.topics->empty());
  if (all) {
    image->ForEachTopic([&](const metadata::TopicPtr& topic) {
      AddTopic(*call, *topic, request.include_topic_authorized_operations, response);
    });
    return call->Reply(response);
  }
  for (const auto& asked : *request.topics) {
    const metadata::TopicPtr topic = asked.name ? image->FindTopic(*asked.name) : image->FindTopic(asked.topic_id);
    if (topic) {
      AddTopic(*call, *topic, request.include_topic_authorized_operations, response);
    } else if (!asked.name) {
      AddError(asked, ToCode(ErrorCode::kUnknownTopicId), response);
    } else if (const auto why = failed.find(*asked.name); why != failed.end()) {
      AddError(asked, ToCode(WhyMissing(why->second.code)), response);
    } else {
      const ErrorCode unknown = cut_off ? ErrorCode::kLeaderNotAvailable : ErrorCode::kUnknownTopic;
      const Status valid = metadata::ValidateTopicName(*asked.name);
      AddError(asked, ToCode(valid.ok() ? unknown : ErrorCode::kInvalidTopicName), response);
    }
  }
  if (cut_off && LeadersMayBeElsewhere(response))
    return call->Close("this node is cut off, other brokers may know the leaders");
  call->Reply(response);
}

// A topic id wins over a name: the Java client sends an empty name, not null, when it asks by id.
void PreferIds(std::vector<MetadataRequest::MetadataRequestTopic>& topics) {
  for (auto& topic : topics) {
    if (!topic.topic_id.IsZero()) topic.name.reset();
  }
}

// Versions before 4 cannot say whether they allow it, and expect it.
std::vector<model::NewTopic> TopicsToCreate(const Call& call, const MetadataRequest& request) {
  std::vector<model::NewTopic> out;
  const bool allowed = call.version() < 4 || request.allow_auto_topic_creation;
  if (!allowed || !request.topics || !call.broker.cluster.settings().auto_create_topics) return out;
  const metadata::ImagePtr image = call.broker.cluster.image();
  for (const auto& asked : *request.topics) {
    if (!asked.name || image->FindTopic(*asked.name) || !metadata::ValidateTopicName(*asked.name).ok()) continue;
    if (metadata::IsInternalTopic(*asked.name)) continue;  // it is created with its own settings when it is needed
    out.emplace_back().name = *asked.name;
  }
  return out;
}

}  // namespace

void HandleMetadata(CallPtr call) {
  MetadataRequest request;
  if (!call->Decode(&request)) return;
  if (request.topics && call->version() >= kFirstThatAsksById) PreferIds(*request.topics);
  if (request.topics) DropRepeated(*request.topics, [](const auto& t) { return std::pair(t.name, t.topic_id); });
  std::vector<model::NewTopic> create = TopicsToCreate(*call, request);
  if (create.empty()) return Respond(std::move(call), request, {});
  std::vector<std::string> names;
  names.reserve(create.size());
  for (const model::NewTopic& topic : create) names.push_back(topic.name);
  broker::Broker& broker = call->broker;
  broker.topics.CreateTopics(std::move(create), false, kAutoCreateTimeout,
                             [call = std::move(call), request = std::move(request),
                              names = std::move(names)](std::vector<model::CreateTopicOutcome> outcomes) mutable {
                               std::map<std::string, Error> failed;
                               for (size_t i = 0; i < outcomes.size(); ++i) {
                                 // Another request may have created the topic meanwhile.
                                 if (outcomes[i].error && outcomes[i].error->code != ErrorCode::kTopicExists)
                                   failed.emplace(names[i], *outcomes[i].error);
                               }
                               Respond(std::move(call), request, failed);
                             });
}

}  // namespace chronik::api
