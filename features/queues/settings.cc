// SPDX-License-Identifier: Apache-2.0
// The settings of queues.
#include "features/queues/pure/share_defaults.h"
#include "kernel/config/default_options.h"
#include "kernel/config/schema.h"
#include "kernel/groups/options.h"

namespace chronik::config {
namespace {

std::vector<std::string> QueuesProblems(const Config& config) {
  return HeartbeatProblems(config, "queues.heartbeat_interval_ms", "queues.session_timeout_ms");
}

}  // namespace

void DeclareQueues(Schema& schema) {
  schema.AddSection({.name = "queues",
                     .rank = 603,
                     .doc = "[Queues](queues.md), which are share groups. A group's configs override these defaults.",
                     .problems = &QueuesProblems});
  for (const metadata::ConfigKey& key : metadata::kShareKeysWithDefaults)
    schema.AddOptions({DefaultOption("queues", key, "share.")});
  schema.AddOptions({{.section = "queues",
                      .key = "max_group_size",
                      .type = OptionType::kInt,
                      .default_text = "1000",
                      .range = "1..1000",
                      .doc = "The most members of a group.",
                      .scope = Scope::kCluster,
                      .kafka_names = {"group.share.max.size"},
                      .fills = {&groups::Options::max_share_group_size}}});
}

}  // namespace chronik::config
