// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/kafka_names.h"

#include <algorithm>
#include <format>
#include <ranges>

#include "kernel/base/ascii.h"
#include "kernel/config/keyless_settings.h"

namespace chronik::config {
namespace {

std::string Dotted(std::string_view name) {
  std::string dotted = ToLower(Trim(name));
  std::ranges::replace_if(dotted, [](char c) { return c == '_' || c == '-'; }, '.');
  return dotted;
}

}  // namespace

KafkaNames KafkaNamesOf(const std::vector<OptionSpec>& options) {
  KafkaNames names;
  for (const KeylessSettings& row : AllKeylessSettings()) {
    if (!row.is_telling) continue;
    for (const auto name : std::views::split(row.names, ' '))
      names[{name.begin(), name.end()}] = row.kind == KeylessSettings::Kind::kPart ? row.text : "";
  }
  for (const OptionSpec& spec : options) {
    for (const std::string& theirs : spec.kafka_names) names[theirs] = spec.name();
  }
  return names;
}

std::string KafkaNameHint(const KafkaNames& names, std::string_view name) {
  const auto ours = names.find(Dotted(name));
  if (ours == names.end()) return "";
  return std::format("; Kafka's {} is {} here", ours->first, ours->second.empty() ? "not needed" : ours->second);
}

bool IsOnlyOfBrokers(const KafkaNames& names, std::string_view name) {
  const std::string dotted = Dotted(name);
  return names.contains(dotted) && !dotted.starts_with("compression.") && dotted != "fetch.max.bytes";
}

}  // namespace chronik::config
