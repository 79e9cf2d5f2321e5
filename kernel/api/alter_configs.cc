// SPDX-License-Identifier: Apache-2.0
// AlterConfigs (key 33) and IncrementalAlterConfigs (key 44): changes the configs of topics and groups, the dynamic
// configs of brokers, and this broker's log levels.
#include "kernel/protocol/generated/alter_configs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "kernel/api/client_change.h"
#include "kernel/api/config_values.h"
#include "kernel/api/errors.h"
#include "kernel/api/owners.h"
#include "kernel/api/table.h"
#include "kernel/base/gather.h"
#include "kernel/base/logger_levels.h"
#include "kernel/metadata/owners.h"
#include "kernel/planner/config_plan.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"

namespace chronik::api {
namespace {

constexpr std::chrono::seconds kPatience{30};  // the requests have no timeout of their own

using How = model::ConfigChange::How;

Error Refusal(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Result<How> Operation(int8_t wire) {
  if (wire < 0 || wire > static_cast<int8_t>(How::kSubtract))
    return Refusal("there is no operation " + std::to_string(wire));
  return static_cast<How>(wire);
}

Status CheckResource(int8_t type, const std::string& name) {
  if (type == kBrokerResource || type == kLoggerResource || type == kGroupResource || type == metadata::kOwnerResource)
    return {};
  if (type != kTopicResource) return UnknownConfigResource(type);
  if (name.empty()) return Refusal("configs are of one topic, not of all");
  return {};
}

Result<model::TopicConfigChange> Read(const protocol::AlterConfigsRequest::AlterConfigsResource& resource) {
  if (resource.resource_type == kLoggerResource) return Refusal("a log level is changed by IncrementalAlterConfigs");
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

Status CheckLoggerChange(const model::ConfigChange& change) {
  const auto& [name, how, value] = change;
  if (how != How::kSet && how != How::kDelete) return Refusal("the level of '" + name + "' can only be set or deleted");
  if (std::ranges::count(LoggerLevels::Names(), name) == 0)
    return Error{ErrorCode::kInvalidConfig, "there is no logger '" + name + "'"};
  if (how == How::kDelete) return name != kRootLogger ? Status() : Refusal("the level of 'root' cannot be deleted");
  if (ParseLoggerLevel(value.value_or(""))) return {};
  return Error{ErrorCode::kInvalidConfig,
               "'" + value.value_or("") + "' is not TRACE, DEBUG, INFO, WARN, ERROR or FATAL"};
}

// As in Kafka, the levels belong to one process, and are not stored.
Status ChangeLogLevels(const Call& call, const model::TopicConfigChange& change, bool validate_only) {
  if (change.topic != std::to_string(call.broker.cluster.settings().node_id.value))
    return Refusal("ask broker " + change.topic + " itself");
  for (const model::ConfigChange& one : change.changes) CHRONIK_RETURN_IF_ERROR(CheckLoggerChange(one));
  if (validate_only) return {};
  for (const auto& [name, how, value] : change.changes)
    SetLoggerLevel(name, how == How::kSet ? ParseLoggerLevel(value.value_or("")) : std::nullopt);
  return {};
}

// Leaves out the values unless they were accepted: a rejected one may be a password that was meant for Kafka.
std::string DescribeConfigChange(int8_t type, const metadata::ConfigResource* row,
                                 const model::TopicConfigChange& change, bool accepted) {
  const char* const kind = row != nullptr                     ? row->noun
                           : type == metadata::kOwnerResource ? "object"
                           : type == kTopicResource           ? "topic"
                           : type == kGroupResource           ? "group"
                           : type == kBrokerResource          ? "broker"
                                                              : "logger of broker";
  std::string text =
      std::string(change.replace ? "all configs of " : "configs of ") + kind + " '" + change.topic + "':";
  for (const model::ConfigChange& one : change.changes) {
    text += (one.how == How::kDelete ? " -" : " ") + one.name;
    if (accepted && one.value && one.how != How::kDelete)
      text += (one.how == How::kSet ? "=" : one.how == How::kSubtract ? "-=" : "+=") + *one.value;
  }
  return text;
}

// The changes of a request, by the way that they take.
struct ConfigChanges {
  Status Add(const Call& call, int8_t type, model::TopicConfigChange change, size_t place, bool validate_only) {
    if (type == kLoggerResource) return ChangeLogLevels(call, change, validate_only);
    if (type == kGroupResource) {
      auto command = planner::PlanGroupConfigs(*call.broker.cluster.image(), call.services.rows().group_configs,
                                               call.broker.cluster.settings().static_configs, change.topic,
                                               change.changes, change.replace);
      if (!command.ok() || validate_only) return StatusOf(command);
      groups.changes.emplace_back(*std::move(command));
      groups.places.push_back(place);
    } else if (const metadata::ConfigResource* const row = call.services.rows().FindResource(type)) {
      auto command = planner::PlanResourceConfigs(*call.broker.cluster.image(), *row, change.topic, change.changes,
                                                  change.replace);
      if (!command.ok() || validate_only) return StatusOf(command);
      groups.changes.emplace_back(*std::move(command));
      groups.places.push_back(place);
    } else if (type == metadata::kOwnerResource) {
      auto command = PlanOwnerChange(change);
      if (!command.ok() || validate_only) return StatusOf(command);
      groups.changes.emplace_back(*std::move(command));
      groups.places.push_back(place);
    } else if (type == kBrokerResource) {
      brokers.changes.push_back({std::move(change.topic), change.replace, std::move(change.changes)});
      brokers.places.push_back(place);
    } else {
      topics.changes.push_back(std::move(change));
      topics.places.push_back(place);
    }
    return {};
  }

  ConfigBatch<model::TopicConfigChange> topics;
  ConfigBatch<model::BrokerConfigChange> brokers;
  ConfigBatch<metadata::ClientCommand> groups;  // and owners, and the resources of features
};

template <class Request, class Response>
void Alter(CallPtr call) {
  Request request;
  if (!call->Decode(&request)) return;
  Response response;
  std::map<std::pair<int8_t, std::string>, int> named;
  for (const auto& resource : request.resources) ++named[{resource.resource_type, resource.resource_name}];
  ConfigChanges all;
  std::vector<std::pair<size_t, model::TopicConfigChange>> audited;  // by place in the response
  for (const auto& resource : request.resources) {
    auto& out = response.responses.emplace_back();
    const int8_t type = out.resource_type = resource.resource_type;
    out.resource_name = resource.resource_name;
    const metadata::ConfigResource* const row = call->services.rows().FindResource(type);
    Status known = row != nullptr ? Status() : CheckResource(type, resource.resource_name);
    if (known.ok() && named[{type, resource.resource_name}] > 1)
      known = Refusal("the resource is named more than once");
    auto change = known.ok() ? Read(resource) : Result<model::TopicConfigChange>(known.error());
    if (!change.ok()) {
      SetError(out, change.error());
      continue;
    }
    const int16_t denial =
        type == metadata::kOwnerResource
            ? CheckOwnerChange(call->access, out.resource_name)
            : CheckConfigResource(call->access, AclOperation::kAlterConfigs, type, out.resource_name);
    if (IsDenied(out, denial)) continue;
    if (!request.validate_only) audited.emplace_back(response.responses.size() - 1, *change);
    const Status added = all.Add(*call, type, *std::move(change), response.responses.size() - 1, request.validate_only);
    if (!added.ok()) SetError(out, added.error());
  }
  for (auto& one : all.topics.changes) one.principal = call->session.principal();
  for (auto& one : all.brokers.changes) one.principal = call->session.principal();
  broker::Broker& broker = call->broker;
  auto outcomes = std::make_shared<Gather<model::Errors>>(
      3, [call = std::move(call), response = std::move(response), all,
          audited = std::move(audited)](const std::vector<model::Errors>& errors) mutable {
        all.topics.Fill(errors[0], response);
        all.brokers.Fill(errors[1], response);
        all.groups.Fill(errors[2], response);
        for (const auto& [place, change] : audited) {
          const auto& out = response.responses[place];
          const metadata::ConfigResource* const row = call->services.rows().FindResource(out.resource_type);
          call->access.NoteChange(DescribeConfigChange(out.resource_type, row, change, out.error_code == 0));
          call->access.NoteResult(out.error_code);
        }
        call->Reply(response);
      });
  broker.topics.ChangeTopicConfigs(std::move(all.topics.changes), request.validate_only, kPatience, outcomes->Slot(0));
  broker.admin.ChangeBrokerConfigs(std::move(all.brokers.changes), request.validate_only, kPatience, outcomes->Slot(1));
  broker.admin.ChangeClients(std::move(all.groups.changes),
                             [done = outcomes->Slot(2), count = all.groups.places.size()](
                                 const Status& status) mutable { done(model::Errors(count, ErrorOf(status))); });
}

}  // namespace

void HandleAlterConfigs(CallPtr call) {
  Alter<protocol::AlterConfigsRequest, protocol::AlterConfigsResponse>(std::move(call));
}

void HandleIncrementalAlterConfigs(CallPtr call) {
  Alter<protocol::IncrementalAlterConfigsRequest, protocol::IncrementalAlterConfigsResponse>(std::move(call));
}

}  // namespace chronik::api
