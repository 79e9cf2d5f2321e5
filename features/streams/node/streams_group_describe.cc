// SPDX-License-Identifier: Apache-2.0
// StreamsGroupDescribe (key 89, KIP-1071): the topology, members and tasks of streams groups.
#include <algorithm>
#include <any>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "features/streams/node/apis.h"
#include "features/streams/pure/requests.h"
#include "kernel/api/distinct.h"
#include "kernel/api/errors.h"
#include "kernel/api/group_call.h"

namespace chronik::api {
namespace {

using protocol::StreamsGroupDescribeRequest;
using protocol::StreamsGroupDescribeResponse;
using streams::DescribedGroup;

constexpr int8_t kDescriptionNotStored = 1;  // as on a Kafka without a plugin for them (KIP-1331)

bool MayDescribeTopology(const Call& call, const DescribedGroup& group) {
  if (!group.topology) return true;
  const auto allowed = [&call](const std::string& topic) { return call.access.Check(kDescribeTopic, topic) == 0; };
  const auto name = &StreamsGroupDescribeResponse::TopicInfo::name;
  return std::ranges::all_of(*group.topology->subtopologies, [&](const auto& part) {
    return std::ranges::all_of(part.source_topics, allowed) &&
           std::ranges::all_of(part.repartition_sink_topics, allowed) &&
           std::ranges::all_of(part.repartition_source_topics, allowed, name) &&
           std::ranges::all_of(part.state_changelog_topics, allowed, name);
  });
}

DescribedGroup Refused(const std::string& id, int16_t code, std::optional<std::string> message = std::nullopt) {
  DescribedGroup group;
  group.group_id = id;
  group.error_code = code;
  group.error_message = std::move(message);
  return group;
}

DescribedGroup ToEntry(const Call& call, const StreamsGroupDescribeRequest& request, const std::string& id,
                       groups::FeatureReply reply) {
  if (reply.error != groups::GroupError::kNone) return Refused(id, ToCode(reply.error));
  auto group = std::any_cast<DescribedGroup>(std::move(reply.body));
  if (!MayDescribeTopology(call, group))
    return Refused(id, protocol::ToInt16(protocol::KafkaError::kTopicAuthorizationFailed),
                   "the group uses topics that the client may not describe");
  group.group_id = id;
  if (group.error_code != 0) return group;
  if (request.include_authorized_operations)
    group.authorized_operations = call.access.Operations(ResourceType::kGroup, id);
  if (request.include_topology_description) group.topology_description_status = kDescriptionNotStored;
  return group;
}

}  // namespace

void HandleStreamsGroupDescribe(CallPtr call) {
  StreamsGroupDescribeRequest request;
  if (!call->Decode(&request)) return;
  StreamsGroupDescribeResponse response;
  if (const Status enabled = CheckStreamsEnabled(*call); !enabled.ok()) {
    for (const std::string& id : Distinct(request.group_ids))
      response.groups.push_back(Refused(id, ToCode(enabled.error().code), enabled.error().message));
    return call->Reply(response);
  }
  std::vector<std::string> ids;
  auto requests =
      AllowedGroups(*call, kDescribeGroup, Distinct(request.group_ids), response.groups, [&ids](const std::string& id) {
        ids.push_back(id);
        return groups::FeatureRequest{streams::kStreamsType, streams::Describe{id}};
      });
  auto respond = [request = std::move(request), response = std::move(response), ids = std::move(ids)](
                     CallPtr asked, std::vector<groups::FeatureReply> replies) mutable {
    for (size_t i = 0; i < replies.size(); ++i)
      response.groups.push_back(ToEntry(*asked, request, ids[i], std::move(replies[i])));
    asked->Reply(response);
  };
  AskGroups<groups::FeatureReply>(std::move(call), std::move(requests), std::move(respond));
}

}  // namespace chronik::api
