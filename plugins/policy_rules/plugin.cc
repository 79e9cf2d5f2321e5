// SPDX-License-Identifier: Apache-2.0
// The descriptor and the lifecycle of policy_rules.
#include <chronik/sdk/watched_file.h>

#include <format>
#include <functional>
#include <optional>
#include <stdexcept>
#include <utility>

#include "plugins/policy_rules/rules_file.h"

namespace chronik_policy_rules {
namespace {

void LogWarnings(const sdk::Host& host, const RulesFile& file) {
  const std::string place = "rules_file " + std::string(host.GetString("rules_file")) + ", ";
  if (!file.misfit.empty()) host.Warn(place + file.misfit);
  for (const std::string& warning : file.warnings) host.Warn(place + warning);
}

class RulesPolicy {
 public:
  static void Validate(sdk::Host& host) {
    sdk::WatchedFile<RulesFile>::Validate(host, "rules_file", [&host](const std::string& text) {
      RulesFile file = ParseRules(text, sdk::TopicConfigs(host));
      LogWarnings(host, file);
      return file;
    });
  }

  explicit RulesPolicy(sdk::Host& host) : host_(host) {}

  void Start(sdk::NoSink /*sink*/) {
    file_.emplace(host_, "rules_file", std::chrono::nanoseconds(host_.GetInt("reload_interval")),
                  std::bind_front(&RulesPolicy::Load, this));
  }
  void Stop(uint64_t /*timeout_ns*/) { file_.reset(); }

  sdk::PolicyVerdict Check(const chr_topic_change& change) const {
    return ApplyRules(file_.value().Get()->rules, change);
  }
  std::string Problem() const {
    if (std::string problem = file_.value().Problem(); !problem.empty()) return problem;
    const std::string misfit = file_.value().Get()->misfit;
    return misfit.empty() ? "" : std::format("rules_file {}, {}", host_.GetString("rules_file"), misfit);
  }

 private:
  // A misfit does not stop the start: there are no previous rules then, and an upgraded node must come back.
  RulesFile Load(const std::string& text) {
    RulesFile file = ParseRules(text, sdk::TopicConfigs(host_));
    if (!std::exchange(has_rules_, true)) return file;
    if (!file.misfit.empty()) throw std::runtime_error(file.misfit);
    LogWarnings(host_, file);
    return file;
  }

  const sdk::Host& host_;
  bool has_rules_ = false;  // after the start, only the file's thread uses it
  std::optional<sdk::WatchedFile<RulesFile>> file_;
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
