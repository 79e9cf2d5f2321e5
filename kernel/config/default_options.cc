// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/default_options.h"

#include <algorithm>
#include <cstdint>
#include <format>
#include <limits>
#include <ranges>
#include <utility>

#include "kernel/config/kafka_values.h"
#include "kernel/config/kernel_options.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::config {
namespace {

constexpr const char* kTopicDefaultsSection = "topic_defaults";

template <class Number>
std::string RangeOf(const metadata::ConfigKey& key) {
  using Limits = std::numeric_limits<Number>;
  const Number least = key.min > static_cast<double>(Limits::min()) ? static_cast<Number>(key.min) : Limits::min();
  const Number most = key.max < static_cast<double>(Limits::max()) ? static_cast<Number>(key.max) : Limits::max();
  return std::format("{}..{}", least, most);
}

void SetTypeOfDefault(const metadata::ConfigKey& key, OptionSpec& spec) {
  using enum metadata::ConfigType;
  if (key.type == kInt || key.type == kLong) {
    spec.type = OptionType::kInt;
    spec.range = key.type == kInt ? RangeOf<int32_t>(key) : RangeOf<int64_t>(key);
  } else if (key.type == kDouble) {
    spec.type = OptionType::kFloat;
    spec.range = RangeOf<int32_t>(key);
  } else if (key.type == kString && !key.values.empty()) {
    spec.type = OptionType::kEnum;
    for (const auto value : std::views::split(key.values, '|')) spec.choices.emplace_back(value.begin(), value.end());
  } else {
    spec.may_be_empty = true;
  }
}

// Applies the rules for a topic's own configs.
std::vector<std::string> TopicDefaultProblems(const Config& config) {
  std::vector<std::string> problems;
  const metadata::ConfigMap written = StaticKafkaConfigs(config);
  for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
    const Entry* const entry = config.Find(DefaultOption(kTopicDefaultsSection, key).name());
    if (entry == nullptr) continue;
    const std::string_view value = metadata::StaticDefault(written, key);
    Status valid = metadata::CheckTopicConfig(key.name, value);
    if (valid.ok() && key.name == "max.compaction.lag.ms")
      valid = metadata::CheckCompactionLags(metadata::StaticTopicDefaults(written));
    if (!valid.ok()) problems.push_back(ProblemText(entry->origin.where, entry->spec.name(), valid.error().message));
  }
  return problems;
}

}  // namespace

OptionSpec DefaultOption(const std::string& section, const metadata::ConfigKey& key, std::string_view prefix) {
  OptionSpec spec;
  spec.section = section;
  spec.key = key.name.substr(prefix.size());
  std::ranges::replace(spec.key, '.', '_');
  SetTypeOfDefault(key, spec);
  spec.default_text = key.default_value;
  spec.doc = key.doc;
  spec.scope = Scope::kCluster;
  spec.kafka_names = {std::string(key.broker_name)};
  return spec;
}

std::vector<std::string> HeartbeatProblems(const Config& config, std::string_view interval, std::string_view timeout) {
  const Entry* const beat = config.Find(interval);
  const Entry* const session = config.Find(timeout);
  if (beat == nullptr || session == nullptr || std::get<int64_t>(beat->value) < std::get<int64_t>(session->value))
    return {};
  return {ProblemText(beat->origin.where, interval,
                      std::format("{} is not below {}, {}", FormatValue(beat->spec, beat->value), timeout,
                                  FormatValue(session->spec, session->value)))};
}

void DeclareTopicDefaults(Schema& schema) {
  schema.AddSection(
      {.name = kTopicDefaultsSection,
       .rank = 590,
       .doc = "The defaults of [topic configs](topic-configs.md), below a topic's own and the brokers' dynamic ones. "
              "Those of "
              "`retention.ms`, `retention.bytes` and `max.message.bytes` are in `[broker]`, and that of "
              "`min.insync.replicas` "
              "is in `[cluster]`. Internal topics take none of this section.\n\n"
              "A node that starts with `cleanup_policy` gives it to the existing topics too, unless they are protected "
              "or tiered, or take dead letters. They return to `delete` once all nodes run without the key.",
       .problems = &TopicDefaultProblems});
  for (const metadata::ConfigKey& key : metadata::TopicConfigKeys()) {
    const auto stands_for_it = [&key](const OptionSpec& other) {
      return std::ranges::count(other.kafka_names, key.broker_name) != 0;
    };
    if (!metadata::HasStaticDefault(key) || std::ranges::any_of(schema.options(), stands_for_it)) continue;
    OptionSpec spec = DefaultOption(kTopicDefaultsSection, key);
    if (key.name == "segment.ms") spec.kafka_names.emplace_back("log.roll.hours");
    schema.AddOptions({std::move(spec)});
  }
}

}  // namespace chronik::config
