// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_defaults.h"

#include <format>

#include "features/queues/ctl/queue_checks.h"
#include "features/queues/ctl/rights.h"
#include "features/queues/pure/share_config.h"

namespace chronik::ctl {

std::string DefaultLetterTopic(const std::string& topic) { return topic + ".dead"; }

ConfigValues QueueDefaults(const std::string& letter_topic) {
  return {
      {"share.auto.offset.reset", "earliest"},      // also for a topic that is deleted and created again
      {"share.isolation.level", "read_committed"},  // no job of an aborted transaction runs
      {"share.retry.backoff.ms", "5000"},           // five deliveries span 75 seconds
      {kDeadLetterTopicConfig, letter_topic},      {"errors.deadletterqueue.copy.record.enable", "true"},
      {"errors.deadletterqueue.wait", "true"},
  };
}

ConfigValues BareGroupDefaults() {
  ConfigValues configs = QueueDefaults("");
  for (const metadata::ConfigKey& key : metadata::ShareConfigKeys()) {
    if (const auto config = configs.find(std::string(key.name)); config != configs.end())
      config->second = key.default_value;
  }
  return configs;
}

void RefuseForeignLetterTopic(const Globals& globals, const std::string& letter_topic, const std::string& remedy) {
  const bool exists = Needing("describe", [&] { return TopicExists(KafkaCluster(globals), letter_topic); });
  if (exists && !AcceptsLetters(ReadTopicConfigs(globals, letter_topic)))
    throw Failure(kFailed, std::format("topic '{}' exists, and takes no dead letters; {}", letter_topic, remedy));
}

}  // namespace chronik::ctl
