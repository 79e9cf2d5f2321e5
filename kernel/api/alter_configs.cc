// SPDX-License-Identifier: Apache-2.0
// AlterConfigs (key 33) and IncrementalAlterConfigs (key 44): changes the configs of topics. Those of brokers come from
// their files, flags and environment, and are read at the start only; what is not set can be deleted there, as
// everywhere.
#include "kernel/protocol/generated/alter_configs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"

namespace chronik::api {
namespace {

constexpr int8_t kTopicResource = 2;
constexpr int8_t kBrokerResource = 4;
constexpr std::chrono::seconds kPatience{30};  // the requests have no timeout of their own

using How = model::ConfigChange::How;

Error Refusal(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Result<How> Operation(int8_t wire) {
  if (wire < 0 || wire > static_cast<int8_t>(How::kSubtract))
    return Refusal("there is no operation " + std::to_string(wire));
  return static_cast<How>(wire);
}

Status CheckResource(int8_t type, const std::string& name) {
  if (type == kBrokerResource)
    return Refusal("a broker's configs cannot be changed while it runs: change its configuration, and restart it");
  if (type != kTopicResource) return Refusal("only the configs of topics (2) can be changed");
  if (name.empty()) return Refusal("configs are of one topic, not of all");
  return {};
}

Result<model::TopicConfigChange> Read(const protocol::AlterConfigsRequest::AlterConfigsResource& resource) {
  model::TopicConfigChange out{resource.resource_name, true, {}};
  for (const auto& config : resource.configs) out.changes.push_back({config.name, How::kSet, config.value});
  return out;
}

Result<model::TopicConfigChange> Read(const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
  model::TopicConfigChange out{resource.resource_name, false, {}};
  for (const auto& config : resource.configs) {
    const auto how = Operation(config.config_operation);
    if (!how.ok()) return how.error();
    out.changes.push_back({config.name, *how, config.value});
  }
  return out;
}

// Whether the resource is a broker of which nothing is to be set: kafka-reassign-partitions takes throttles away that
// way, also those that it never set.
bool SetsNothing(const protocol::AlterConfigsRequest::AlterConfigsResource& resource) {
  return resource.resource_type == kBrokerResource && resource.configs.empty();
}
bool SetsNothing(const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
  return resource.resource_type == kBrokerResource && std::ranges::all_of(resource.configs, [](const auto& config) {
           return config.config_operation == static_cast<int8_t>(How::kDelete);
         });
}

template <class Request, class Response>
void Alter(CallPtr call) {
  Request request;
  if (!call->Decode(&request)) return;
  Response response;
  std::map<std::pair<int8_t, std::string>, int> named;
  for (const auto& resource : request.resources) ++named[{resource.resource_type, resource.resource_name}];
  std::vector<model::TopicConfigChange> changes;
  std::vector<size_t> places;
  for (const auto& resource : request.resources) {
    auto& out = response.responses.emplace_back();
    out.resource_type = resource.resource_type;
    out.resource_name = resource.resource_name;
    if (SetsNothing(resource)) continue;
    Status known = CheckResource(resource.resource_type, resource.resource_name);
    if (known.ok() && named[{resource.resource_type, resource.resource_name}] > 1)
      known = Refusal("the resource is named more than once");
    auto change = known.ok() ? Read(resource) : Result<model::TopicConfigChange>(known.error());
    if (!change.ok()) {
      out.error_code = ToCode(change.error().code);
      out.error_message = change.error().message;
      continue;
    }
    changes.push_back(*std::move(change));
    places.push_back(response.responses.size() - 1);
  }
  broker::Broker& broker = call->broker;
  broker.topics.ChangeTopicConfigs(std::move(changes), request.validate_only, kPatience,
                                   [call = std::move(call), response = std::move(response),
                                    places = std::move(places)](std::vector<std::optional<Error>> outcomes) mutable {
                                     for (size_t i = 0; i < outcomes.size(); ++i) {
                                       response.responses[places[i]].error_code = ToCode(outcomes[i]);
                                       response.responses[places[i]].error_message = ToMessage(outcomes[i]);
                                     }
                                     call->Reply(response);
                                   });
}

}  // namespace

void HandleAlterConfigs(CallPtr call) {
  Alter<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse>(std::move(call));
}

void HandleIncrementalAlterConfigs(CallPtr call) {
  Alter<protocol::IncrementalAlterConfigsRequest, protocol::IncrementalAlterConfigsResponse>(std::move(call));
}

}  // namespace chronik::api
