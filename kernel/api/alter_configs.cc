// SPDX-License-Identifier: Apache-2.0
// AlterConfigs (key 33) and IncrementalAlterConfigs (key 44): changes the configs of topics, and the replication
// throttles of brokers. A broker's other configs come from its files, flags and environment.
#include "kernel/protocol/generated/alter_configs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/base/gather.h"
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
  if (type == kBrokerResource) return {};
  if (type != kTopicResource) return Refusal("only the configs of topics (2) and brokers (4) can be changed");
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

// The changes of one kind of resource, each with its place in the response.
template <class Change>
struct ConfigBatch {
  template <class Response>
  void Fill(const model::Errors& outcomes, Response& response) const {
    for (size_t i = 0; i < outcomes.size(); ++i) {
      response.responses[places[i]].error_code = ToCode(outcomes[i]);
      response.responses[places[i]].error_message = ToMessage(outcomes[i]);
    }
  }

  std::vector<Change> changes;
  std::vector<size_t> places;
};

template <class Request, class Response>
void Alter(CallPtr call) {
  Request request;
  if (!call->Decode(&request)) return;
  Response response;
  std::map<std::pair<int8_t, std::string>, int> named;
  for (const auto& resource : request.resources) ++named[{resource.resource_type, resource.resource_name}];
  ConfigBatch<model::TopicConfigChange> topics;
  ConfigBatch<model::BrokerConfigChange> brokers;
  for (const auto& resource : request.resources) {
    auto& out = response.responses.emplace_back();
    out.resource_type = resource.resource_type;
    out.resource_name = resource.resource_name;
    Status known = CheckResource(resource.resource_type, resource.resource_name);
    if (known.ok() && named[{resource.resource_type, resource.resource_name}] > 1)
      known = Refusal("the resource is named more than once");
    auto change = known.ok() ? Read(resource) : Result<model::TopicConfigChange>(known.error());
    if (!change.ok()) {
      out.error_code = ToCode(change.error().code);
      out.error_message = change.error().message;
    } else if (resource.resource_type == kBrokerResource) {
      brokers.changes.push_back({resource.resource_name, change->replace, std::move(change->changes)});
      brokers.places.push_back(response.responses.size() - 1);
    } else {
      topics.changes.push_back(*std::move(change));
      topics.places.push_back(response.responses.size() - 1);
    }
  }
  broker::Broker& broker = call->broker;
  auto outcomes =
      std::make_shared<Gather<model::Errors>>(2, [call = std::move(call), response = std::move(response), topics,
                                                  brokers](const std::vector<model::Errors>& both) mutable {
        topics.Fill(both[0], response);
        brokers.Fill(both[1], response);
        call->Reply(response);
      });
  broker.topics.ChangeTopicConfigs(std::move(topics.changes), request.validate_only, kPatience, outcomes->Slot(0));
  broker.admin.ChangeBrokerConfigs(std::move(brokers.changes), request.validate_only, kPatience, outcomes->Slot(1));
}

}  // namespace

void HandleAlterConfigs(CallPtr call) {
  Alter<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse>(std::move(call));
}

void HandleIncrementalAlterConfigs(CallPtr call) {
  Alter<protocol::IncrementalAlterConfigsRequest, protocol::IncrementalAlterConfigsResponse>(std::move(call));
}

}  // namespace chronik::api
