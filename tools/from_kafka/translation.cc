// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/translation.h"

#include <algorithm>

#include "kernel/config/kafka_names.h"
#include "kernel/config/schema.h"
#include "kernel/config/text.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

void TranslateDirectories(Draft& draft) {
  std::vector<std::string>& directories = draft.result.kafka_directories;
  const Setting* const several = draft.settings.Take("log.dirs");
  const Setting* const one = draft.settings.Take("log.dir");
  const Setting* const setting = several != nullptr ? several : one;
  if (several != nullptr) draft.Note(Outcome::kNeedless, one);
  if (setting != nullptr) {
    directories = Items(setting->value);
    draft.Set(setting, "broker.data_dir", directories.empty() ? "" : directories.front());
  } else if (!draft.inputs.default_data_dir.empty()) {
    directories = {draft.inputs.default_data_dir};
    draft.values["broker.data_dir"] = draft.inputs.default_data_dir;
  }
  if (directories.size() > 1)
    draft.Note(Outcome::kDiffers, setting, "only the first is used; further disks are [[stores]]");
  if (const Setting* metadata = draft.settings.Take("metadata.log.dir")) {
    directories.push_back(metadata->value);
    draft.Note(Outcome::kDiffers, metadata, "is not applied: the metadata is in broker.data_dir");
  }
}

// chronik requires each of these limits to be within the next. In Kafka too, no batch is larger than a request.
void FitSizes(Draft& draft) {
  const auto size = [&draft](const std::string& key) {
    const config::OptionSpec& spec = SpecOf(key);
    return draft.NumberOr(key, std::get<int64_t>(*config::ParseValue(spec, spec.default_text.value_or(""))));
  };
  const int64_t request = size("broker.socket_request_max_bytes");
  if (size("broker.message_max_bytes") > request) {
    draft.values["broker.message_max_bytes"] = request;
    draft.Note(Outcome::kDiffers, draft.settings.Find("message.max.bytes"),
               "is lowered to socket.request.max.bytes, " + std::to_string(request));
  }
  for (const char* key : {"broker.max_request_memory_per_connection", "broker.max_request_memory"}) {
    if (size(key) < request) draft.values[key] = request;
  }
}

void TranslateGroupProtocols(Draft& draft) {
  const Setting* const setting = draft.settings.Take("group.coordinator.rebalance.protocols");
  if (setting == nullptr) return;
  const std::vector<std::string> protocols = Items(config::ToLower(setting->value));
  draft.Set(setting, "groups.consumer_protocol", std::ranges::count(protocols, "consumer") != 0 ? "true" : "false");
  if (std::ranges::count(protocols, "streams") == 0) draft.Set(setting, "streams.enabled", "false");
}

// Topics that rely on a default of compaction would lose their records to retention.
void CheckCleanupPolicy(Draft& draft) {
  const Setting* const setting = draft.settings.Take("log.cleanup.policy");
  if (setting == nullptr) return;
  if (config::ToLower(setting->value) == "delete") {
    draft.Note(Outcome::kNeedless, setting);
    return;
  }
  draft.Refuse(setting,
               Quoted(setting->value) + " cannot be the default; remove it, and set cleanup.policy on each topic");
}

void ReportClusterId(Draft& draft) {
  const std::string text = "is not applied: the cluster chooses its own id";
  for (const char* name : {"cluster.id", "kraft.cluster.id"})
    draft.Note(Outcome::kDiffers, draft.settings.Take(name), text);
  if (draft.inputs.environment.contains("CLUSTER_ID"))
    draft.result.findings.push_back({Outcome::kDiffers, "CLUSTER_ID", text});
}

// Applications' variables, such as KAFKA_BOOTSTRAP_SERVERS, are no reason to translate.
bool HasBrokerSettings(const Draft& draft) {
  const config::KafkaNames known = config::KafkaNamesOf(config::ProgramSchema().options());
  return !draft.inputs.properties_path.empty() || draft.settings.Find("advertised.host.name") != nullptr ||
         std::ranges::any_of(draft.settings.Remaining(),
                             [&known](const Setting* setting) { return known.contains(setting->name); });
}

}  // namespace

bool Translation::refused() const { return std::ranges::count(findings, Outcome::kRefused, &Finding::outcome) != 0; }

std::vector<std::string> Translation::Report() const {
  std::vector<std::string> lines;
  const auto add = [&](Outcome outcome, const std::string& label, const std::string& separator) {
    for (const Finding& finding : findings) {
      // A setting that is refused or differs is not also listed as translated.
      const auto outweighs = [&](const Finding& other) {
        return other.subject == finding.subject && other.outcome > outcome;
      };
      if (finding.outcome != outcome || std::ranges::any_of(findings, outweighs)) continue;
      if (outcome == Outcome::kNeedless && !lines.empty() && lines.back().starts_with(label)) {
        lines.back() += ", " + finding.subject;
      } else {
        lines.push_back(std::string(label).append(finding.subject).append(separator).append(finding.text));
      }
    }
  };
  add(Outcome::kTranslated, "translated: ", " -> ");
  add(Outcome::kNeedless, "not needed: ", "");
  add(Outcome::kDiffers, "warning: ", ": ");
  add(Outcome::kRefused, "error: ", ": ");
  return lines;
}

Translation Translate(const Inputs& inputs) {
  Draft draft(inputs);
  draft.result.has_broker_settings = HasBrokerSettings(draft);
  TranslateListeners(draft);
  TranslateSecurity(draft);
  TranslateByRules(draft);
  TranslateCluster(draft);
  TranslateDirectories(draft);
  TranslateGroupProtocols(draft);
  FitSizes(draft);
  CheckCleanupPolicy(draft);
  ReportClusterId(draft);
  ReportRemaining(draft);
  if (!draft.result.refused()) draft.result.toml = draft.Toml();
  return std::move(draft.result);
}

}  // namespace chronik::from_kafka
