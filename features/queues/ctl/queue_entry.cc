// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_entry.h"

#include <algorithm>

#include "features/queues/ctl/queue_defaults.h"
#include "features/queues/ctl/queue_lifecycle.h"
#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {
namespace {

// The order of the topics may change without moving the letters.
std::string ImpliedLetterTopic(const QueueEntry& entry) {
  const auto current = entry.current.find(kDeadLetterTopicConfig);
  const auto is_current = [&](const std::string& topic) { return DefaultLetterTopic(topic) == current->second; };
  const bool stays = current != entry.current.end() && std::ranges::any_of(entry.topics, is_current);
  return stays ? current->second : DefaultLetterTopic(entry.topics.front());
}

// A file may list the queues of others, so that a test has them.
bool GetsDefaults(const QueueEntry& entry, Plan& plan) { return entry.started.empty() || plan.Manages(entry.object); }

}  // namespace

ConfigValues ExportedQueueConfigs(ConfigValues own) {
  own.merge(BareGroupDefaults());
  return own;
}

ConfigValues WantedQueueConfigs(const QueueEntry& entry, Plan& plan) {
  const ConfigValues bare = BareGroupDefaults();
  ConfigValues wanted = entry.declared;
  for (const auto& [name, value] : QueueDefaults(ImpliedLetterTopic(entry))) {
    const auto current = entry.current.find(name);
    if (entry.declared.contains(name)) {
      if (current == entry.current.end() && entry.declared.at(name) == bare.at(name)) wanted.erase(name);
    } else if (current == entry.current.end()) {
      if (GetsDefaults(entry, plan)) wanted[name] = value;
    } else {
      const bool stays = current->second == value || !plan.Resets(entry.object, name + "=" + current->second);
      wanted[name] = stays ? current->second : value;
    }
  }
  return wanted;
}

bool ImpliesLetterTopic(const QueueEntry& entry, const std::string& topic, Plan& plan) {
  return topic == ImpliedLetterTopic(entry) && GetsDefaults(entry, plan);
}

void PlanLetterTopic(const Entry& entry, const std::string& topic, Plan& plan) {
  const Globals& globals = plan.globals();
  const std::string object = ObjectName("topic", topic);
  if (plan.Declares(object)) return;
  RefuseForeignLetterTopic(globals, topic, std::string("name a topic in ") + kDeadLetterTopicConfig);
  if (KafkaCluster(globals).HasTopic(topic)) return;
  CreateLetterTopic(globals, topic, /*validate_only=*/true);
  plan.Declare(object, entry);  // other queues of the same topic share it
  plan.Add(Plan::Verb::kCreate, object, "for dead letters",
           [&globals, topic] { CreateLetterTopic(globals, topic, /*validate_only=*/false); });
}

}  // namespace chronik::ctl
