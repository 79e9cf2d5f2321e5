// SPDX-License-Identifier: Apache-2.0
// The descriptor and the lifecycle of policy_rules.
#include <chronik/sdk/watched_file.h>

#include <optional>

#include "plugins/policy_rules/rules_file.h"

namespace chronik_policy_rules {
namespace {

class RulesPolicy {
 public:
  static void Validate(sdk::Host& host) {
    sdk::WatchedFile<std::vector<Rule>>::Validate(host, "rules_file", &ParseRules);
  }

  explicit RulesPolicy(sdk::Host& host) : host_(host) {}

  void Start(sdk::NoSink /*sink*/) {
    rules_.emplace(host_, "rules_file", std::chrono::nanoseconds(host_.GetInt("reload_interval")), &ParseRules);
  }
  void Stop(uint64_t /*timeout_ns*/) { rules_.reset(); }

  sdk::PolicyVerdict Check(const chr_topic_change& change) const { return ApplyRules(*rules_.value().Get(), change); }
  std::string Problem() const { return rules_.value().Problem(); }

 private:
  const sdk::Host& host_;
  std::optional<sdk::WatchedFile<std::vector<Rule>>> rules_;
};

constexpr chr_option kOptions[] = {
    {"rules_file", "path", nullptr, nullptr, "The rules, in TOML. Give every node the same file.", 0},
    {"reload_interval", "duration", "1s", "10ms..1h", "How often the file is read again.", 0},
};

constexpr sdk::PluginInfo kInfo{.id = "chronik.topic_policy.rules",
                                .version = "1.0.0",
                                .vendor = "chronik",
                                .license = "Apache-2.0",
                                .options = kOptions};

}  // namespace
}  // namespace chronik_policy_rules

CHRONIK_TOPIC_POLICY_PLUGIN(chronik_policy_rules::RulesPolicy, chronik_policy_rules::kInfo);
