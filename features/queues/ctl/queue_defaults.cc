// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_defaults.h"

#include <array>
#include <string_view>
#include <utility>

#include "features/queues/ctl/queue_checks.h"
#include "features/queues/ctl/rights.h"

namespace chronik::ctl {
namespace {

constexpr std::array<std::pair<const char*, const char*>, 5> kQueueDefaults = {{
    {"share.auto.offset.reset", "earliest"},      // also for a topic that is deleted and created again
    {"share.isolation.level", "read_committed"},  // no job of an aborted transaction runs
    {"share.retry.backoff.ms", "5000"},           // five deliveries span 75 seconds
    {"errors.deadletterqueue.copy.record.enable", "true"},
    {"errors.deadletterqueue.wait", "true"},
}};

// Any other failure comes again when all configs are checked together.
bool NeedsUpgrade(const Globals& globals, const std::string& group, const char* name, const char* value) {
  try {
    AlterQueueConfigs(globals, group, {{name, value}}, /*validate_only=*/true);
    return false;
  } catch (const Failure& failure) {
    return std::string_view(failure.what()).contains("needs cluster version");
  }
}

}  // namespace

void AddQueueDefaults(const Globals& globals, const std::string& group, const ConfigValues& before,
                      QueueConfigChanges& changes) {
  for (const auto& [name, value] : kQueueDefaults) {
    if (before.contains(name) || changes.contains(name)) continue;
    if (NeedsUpgrade(globals, group, name, value)) {
      WarnOperator(std::string("the cluster's version is too old for ") + name + "=" + value);
    } else {
      changes[name] = value;
    }
  }
}

std::string DefaultLetterTopic(const Globals& globals, const std::string& topic) {
  std::string letters = topic + ".dead";
  const bool exists = Needing("describe", [&] { return TopicExists(KafkaCluster(globals), letters); });
  if (exists && !AcceptsLetters(ReadTopicConfigs(globals, letters)))
    throw Failure(kFailed,
                  "topic '" + letters + "' exists, and takes no dead letters; name a topic with --dead-letters");
  return letters;
}

}  // namespace chronik::ctl
