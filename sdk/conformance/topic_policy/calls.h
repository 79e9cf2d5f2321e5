// SPDX-License-Identifier: Apache-2.0
// Calls a topic policy as the broker does, and checks the form of each result.
#pragma once

#include <chronik/topic_policy.h>

#include <format>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sdk/conformance/common/lent_strings.h"
#include "sdk/conformance/common/sinkless_instance.h"

namespace chronik_conformance {

struct TestTopic {
  std::string name = "kit";
  uint32_t partitions = 3;
  uint32_t min_replicas = 3;
  uint32_t max_replicas = 3;
  std::map<std::string, std::string> configs = {};
};

struct TestChange {
  uint32_t operation;
  std::optional<TestTopic> before;
  std::optional<TestTopic> after;
  std::string principal = "User:kit";
  std::map<std::string, uint32_t> others = {};  // the partitions of the other topics
  uint64_t flags = 0;
};

inline const chr_topic_policy& PolicyTable() {
  return *static_cast<const chr_topic_policy*>(TheTable(CHR_TOPIC_POLICY_1));
}

inline uint64_t SumOthers(void* change, chr_str prefix) noexcept {
  uint64_t sum = 0;
  for (const auto& [name, partitions] : static_cast<TestChange*>(change)->others) {
    if (name.starts_with(sdk::ToView(prefix))) sum += partitions;
  }
  return sum;
}

// Returns the verdict and the rule.
inline std::pair<int32_t, std::string> Decide(const SinklessInstance& instance, TestChange change) {
  LentStrings lent;
  std::list<std::pair<chr_topic_state, std::vector<chr_topic_config>>> states;
  const auto lend = [&](const std::optional<TestTopic>& topic) -> const chr_topic_state* {
    if (!topic) return nullptr;
    auto& [state, configs] = states.emplace_back();
    for (const auto& [name, value] : topic->configs) configs.push_back({lent.Lend(name), lent.Lend(value)});
    state = {sizeof state,           topic->partitions, topic->min_replicas, topic->max_replicas,
             lent.Lend(topic->name), configs.data(),    configs.size()};
    return &state;
  };
  const chr_topic_change raw{sizeof raw,          change.operation,   lent.Lend(change.principal),
                             lend(change.before), lend(change.after), &change,
                             &SumOthers,          change.flags};
  chr_error reason = BlankError();
  const int32_t verdict = PolicyTable().check(instance.self(), &raw, &reason);
  lent.Overwrite();
  if (verdict < CHR_POLICY_REFUSE || verdict > CHR_POLICY_WARN)
    Breach(std::format("TP-1: unknown verdict {}", verdict));
  if (verdict != CHR_POLICY_ALLOW && reason.message[0] == '\0') Breach("TP-1: the verdict states no rule");
  return {verdict, reason.message};
}

}  // namespace chronik_conformance
