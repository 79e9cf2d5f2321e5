// SPDX-License-Identifier: Apache-2.0
// The validator and the topic policy of all simulated nodes.
#pragma once

#include <set>
#include <string>

#include "features/policies/policy.h"
#include "features/validators/validator.h"
#include "tests/simulation/scheduler.h"

namespace chronik::sim::swarm {

inline constexpr const char* kRuledTopic = "ruled";
inline constexpr const char* kTeamPrefix = "team";
inline constexpr uint64_t kTeamPartitions = 2;

struct RuleModel final : validators::Validator, policies::Policy {
  explicit RuleModel(Random& source) : random(source) {}

  validators::Judgement Judge(std::string_view topic, std::string_view /*argument*/,
                              records::RecordIterator& records) override {
    if (random.OneIn(4) || (outage && topic == kRuledTopic)) return {.undecided = "a schema is looked up"};
    validators::Judgement judgement;
    while (*records.Next()) {
      const ByteView key = records.record().key.value_or(ByteView());
      if (bad_keys.contains({key.begin(), key.end()}))
        judgement.bad_records.push_back({records.record().offset_delta, "its key is bad"});
    }
    return judgement;
  }
  policies::Ruling Judge(const controller::TopicChange& change) override {
    const bool of_team = change.after != nullptr && change.after->name.starts_with(kTeamPrefix);
    if (!of_team || change.other_partitions(kTeamPrefix) + change.after->partitions <= kTeamPartitions) return {};
    return {policies::Ruling::Kind::kRefuse, "the team has too many partitions"};
  }
  Status CheckArgument(std::string_view /*argument*/) override { return {}; }
  std::string Trouble() override { return ""; }

  Random& random;
  std::set<std::string> bad_keys{"bad"};
  bool outage = false;
};

}  // namespace chronik::sim::swarm
