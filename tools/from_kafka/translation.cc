// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/translation.h"

#include <algorithm>
#include <utility>

#include "kernel/config/kafka_names.h"
#include "kernel/config/keyless_settings.h"
#include "kernel/config/loader.h"
#include "kernel/config/node_value.h"
#include "kernel/config/schema.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

// Applications' variables, such as KAFKA_BOOTSTRAP_SERVERS, are no reason to translate.
bool HasBrokerSettings(const Draft& draft) {
  const config::KafkaNames known = config::KafkaNamesOf(config::ProgramSchema().options());
  return !draft.inputs.properties_path.empty() || draft.settings.Find("advertised.host.name") != nullptr ||
         std::ranges::any_of(draft.settings.Remaining(), [&known](const Setting* setting) {
           const config::KeylessSettings* const row = config::FindKeylessSetting(setting->name);
           const bool is_fixed = row != nullptr && row->kind == config::KeylessSettings::Kind::kFixed;
           return config::IsOnlyOfBrokers(known, setting->name) || (is_fixed && !setting->name.starts_with("ssl."));
         });
}

// The broker applies its rules across keys when it starts. A file that is written for later has to pass them now.
void CheckAcrossKeys(Draft& draft) {
  const Result<config::Config> loaded = LoadTranslated(draft);
  if (loaded.ok()) return;
  for (const std::string& problem : Items(loaded.error().message, '\n'))
    draft.Refuse("the translation", Printable(problem.substr(problem.find(": ") + 2)));
}

}  // namespace

bool Translation::refused() const { return std::ranges::count(findings, Outcome::kRefused, &Finding::outcome) != 0; }

std::vector<std::string> Translation::Report() const {
  std::vector<std::string> lines;
  const auto add = [&](Outcome outcome, const std::string& label, const std::string& separator) {
    for (const Finding& finding : findings) {
      const auto outweighs = [&](const Finding& other) {
        return other.subject == finding.subject && other.outcome > outcome;
      };
      if (finding.outcome != outcome || std::ranges::any_of(findings, outweighs)) continue;
      if (separator.empty() && !lines.empty() && lines.back().starts_with(label)) {
        lines.back() += ", " + finding.subject;
      } else {
        lines.push_back(std::string(label).append(finding.subject).append(separator).append(finding.text));
      }
    }
  };
  add(Outcome::kTranslated, "translated: ", " -> ");
  add(Outcome::kNeedless, "not needed: ", "");
  add(Outcome::kIgnored, "ignored, as by Kafka: ", "");
  add(Outcome::kRefused, "error: ", ": ");
  return lines;
}

Result<config::Config> LoadTranslated(const Draft& draft) {
  config::Inputs inputs;
  inputs.files = {{"chronik.toml", draft.KernelToml()}};
  return config::Loader(std::move(inputs), config::ProgramSchema()).Finish();
}

Translation RunSteps(Draft& draft) {
  draft.result.has_broker_settings = HasBrokerSettings(draft);
  TranslateDirectories(draft);
  TranslateImageVariables(draft);
  TranslateListeners(draft);
  TranslateIdentity(draft);
  TranslateTls(draft);
  TranslateSasl(draft);
  TranslateKeys(draft);
  TranslateReplication(draft);
  TranslateWaysIn(draft);
  ReportRemaining(draft);
  FinishListeners(draft);
  if (draft.inputs.beside_kafka && !draft.result.refused()) CheckAcrossKeys(draft);
  if (!draft.result.refused()) draft.result.toml = draft.Toml();
  std::erase_if(draft.result.files, [&draft](const auto& file) {
    return !draft.result.toml.contains(config::QuoteToml(kConfigDirectory + file.first));
  });
  return std::move(draft.result);
}

Translation Translate(const Inputs& inputs) {
  Draft draft(inputs);
  return RunSteps(draft);
}

}  // namespace chronik::from_kafka
