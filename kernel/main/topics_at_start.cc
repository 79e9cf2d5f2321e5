// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/topics_at_start.h"

#include <chrono>
#include <format>
#include <string>
#include <vector>

#include "kernel/config/initial_topics.h"
#include "kernel/controller/main/controller.h"
#include "kernel/main/start_step.h"

namespace chronik::main {
namespace {

// The node's own copy of the metadata decides first, so that a later start needs no quorum.
Status CreateIfMissing(const model::NewTopic& topic, broker::BrokerNode& broker, Executor& shard) {
  const auto create = [&](auto done) {
    if (broker.controller().metadata().image()->FindTopic(topic.name)) return done(Status());
    broker.controller().topics().CreateTopics({topic}, false, std::chrono::seconds(10), [done](const auto& outcomes) {
      const std::optional<Error>& error = outcomes.front().error;
      done(error && error->code != ErrorCode::kTopicExists ? Status(*error) : Status());
    });
  };
  const auto created = AwaitOnShard<Status>(shard, create);
  if (created.ok()) return {};
  const std::string why = std::format("topic '{}': {}", topic.name, created.error().message);
  // In a cluster, the other nodes may have yet to register.
  if (broker.settings().clustered()) return Error{created.error().code, why};
  return Error{ErrorCode::kConfig, std::string(config::kInitialTopicsKey) + ": " + why};
}

}  // namespace

Status CreateInitialTopics(const config::Config& config, broker::BrokerNode& broker, Executor& first_shard,
                           int stop_event) {
  const auto topics = config::ParseInitialTopics(config.Get<std::vector<std::string>>(config::kInitialTopicsKey));
  return RetryStartStep(config::kInitialTopicsKey, stop_event, [&]() -> Status {
    for (const model::NewTopic& topic : topics.value())
      CHRONIK_RETURN_IF_ERROR(CreateIfMissing(topic, broker, first_shard));
    return {};
  });
}

}  // namespace chronik::main
