// SPDX-License-Identifier: Apache-2.0
// StreamsGroupHeartbeat (key 88, KIP-1071): joins, stays in or leaves a streams group, and returns the member's tasks.
// It also creates the topology's internal topics, as a CreateTopics request of the member would.
#include <algorithm>
#include <any>
#include <format>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "features/streams/node/apis.h"
#include "features/streams/pure/events.h"
#include "features/streams/pure/requests.h"
#include "features/streams/pure/status.h"
#include "kernel/api/errors.h"
#include "kernel/api/group_call.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::api {
namespace {

using streams::HeartbeatResponse;

// The member waits for the response, so this is short. A creation that takes longer goes on without it.
constexpr std::chrono::seconds kCreationTimeout{2};

void Refuse(Call& call, int16_t code, std::optional<std::string> message = std::nullopt) {
  HeartbeatResponse response;
  response.error_code = code;
  response.error_message = std::move(message);
  call.Reply(response);
}

// False: the response was sent.
bool AdmitTopics(Call& call, const streams::Topology& topology) {
  const std::set<std::string> topics = streams::TopicsOf(topology);
  for (const std::string& topic : topics) {
    Status usable = metadata::ValidateTopicName(topic);
    if (metadata::IsInternalTopic(topic)) usable = Error{ErrorCode::kInvalidTopicName, "it belongs to the broker"};
    if (usable.ok()) continue;
    Refuse(call, ToCode(groups::GroupError::kStreamsInvalidTopology),
           std::format("the topology cannot use topic '{}': {}", topic.substr(0, metadata::kMaxTopicNameBytes),
                       usable.error().message));
    return false;
  }
  return std::ranges::all_of(
      topics, [&call](const std::string& topic) { return call.Authorize(HeartbeatResponse(), kDescribeTopic, topic); });
}

// Returns the reason why this heartbeat does not create the topic, or null.
const char* ObstacleTo(const streams::InternalTopic& topic, bool was_in_use, Call& call) {
  const metadata::ImagePtr image = call.broker.cluster.image();
  if (!call.access.Allows(kCreateCluster) && call.access.Check(kCreateTopic, topic.name) != 0)
    return "the client lacks the right to create it";
  if (metadata::IsNameClaimed(*image, topic.name)) return "a link is to copy it";
  // An empty changelog would take the name of the deleted one, and the application would go on without its state.
  if (was_in_use && metadata::IsNameKept(*image, topic.name))
    return "it was deleted while in use; restore it, or purge it to begin with an empty one";
  if (!call.throttle.AdmitMutations(topic.partitions, true)) return "the client's quota is used up for now";
  return nullptr;
}

model::NewTopic ToNewTopic(const streams::InternalTopic& topic, const Call& call) {
  model::NewTopic wanted{
      topic.name, topic.partitions, topic.replication_factor != 0 ? topic.replication_factor : int16_t{-1}, {}, {}};
  for (const auto& [key, value] : topic.topic_configs) wanted.configs.emplace_back(key, value);
  wanted.principal = call.session.principal();
  return wanted;
}

void RespondWithFailures(Call& call, const std::string& group, HeartbeatResponse response,
                         const std::vector<std::string>& failures) {
  for (streams::GroupStatus& status : *response.status) {
    if (failures.empty() || status.status_code != static_cast<int8_t>(streams::StatusCode::kMissingInternalTopics))
      continue;
    status.status_detail += "; Creation failed: " + streams::Summary(failures) + ".";
    RecordEvent({streams::kNotReady, group, status.status_detail});
  }
  call.Reply(response);
}

void CreateTopicsAndRespond(CallPtr call, const std::string& group, streams::HeartbeatReply reply) {
  std::vector<model::NewTopic> topics;
  std::vector<std::string> names;
  std::vector<std::string> failures;
  for (const streams::InternalTopic& topic : reply.missing_topics) {
    if (const char* const obstacle = ObstacleTo(topic, reply.were_in_use, *call)) {
      failures.push_back(std::format("{} ({})", topic.name, obstacle));
      continue;
    }
    call->access.NoteChange(std::format("create topic '{}' with {} partitions", topic.name, topic.partitions));
    topics.push_back(ToNewTopic(topic, *call));
    names.push_back(topic.name);
  }
  if (topics.empty()) return RespondWithFailures(*call, group, std::move(reply.response), failures);
  broker::Broker& broker = call->broker;
  auto respond = [call = std::move(call), group, response = std::move(reply.response), names = std::move(names),
                  failures = std::move(failures)](const std::vector<model::CreateTopicOutcome>& outcomes) mutable {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      const std::optional<Error>& error = outcomes[i].error;
      call->access.NoteResult(ToCode(error));
      // The heartbeat of another member may have created the topic meanwhile.
      if (error && error->code != ErrorCode::kTopicExists)
        failures.push_back(std::format("{} ({})", names[i], error->message));
    }
    RespondWithFailures(*call, group, std::move(response), failures);
  };
  broker.topics.CreateTopics(std::move(topics), false, kCreationTimeout, std::move(respond));
}

void OnCoordinatorReply(const std::string& group, CallPtr call, groups::FeatureReply reply) {
  if (reply.error != groups::GroupError::kNone) return Refuse(*call, ToCode(reply.error));
  CreateTopicsAndRespond(std::move(call), group, std::any_cast<streams::HeartbeatReply>(std::move(reply.body)));
}

}  // namespace

void HandleStreamsGroupHeartbeat(const streams::Options& options, CallPtr call) {
  streams::HeartbeatRequest request;
  if (!call->Decode(&request)) return;
  if (const Status enabled = CheckStreamsEnabled(*call); !enabled.ok())
    return Refuse(*call, ToCode(enabled.error().code), enabled.error().message);
  const std::string group = request.group_id;
  if (!call->Authorize(HeartbeatResponse(), kReadGroup, group)) return;
  if (request.topology && !AdmitTopics(*call, *request.topology)) return;
  streams::Heartbeat heartbeat{std::move(request), call->version(), ClientOf(*call),
                               streams::SettingsOf(*call->broker.cluster.image(), group, options)};
  AskGroup<groups::FeatureReply>(std::move(call), group,
                                 groups::FeatureRequest{streams::kStreamsType, std::move(heartbeat)},
                                 std::bind_front(OnCoordinatorReply, group));
}

}  // namespace chronik::api
