// SPDX-License-Identifier: Apache-2.0
// A translation in progress: what its steps read, and what they have decided.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/config/option.h"
#include "tools/from_kafka/kafka_settings.h"
#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

class Draft {
 public:
  explicit Draft(const Inputs& given) : inputs(given), settings(given, result.findings) {}

  // Each of the three does nothing without a setting.
  void Note(Outcome outcome, const Setting* setting, const std::string& text = "");
  void Refuse(const Setting* setting, const std::string& why) { Note(Outcome::kRefused, setting, why); }
  // Gives chronik's `key` the value that `text` stands for, or refuses the setting.
  void Set(const Setting* setting, const std::string& key, std::string_view text);

  int64_t NumberOr(const std::string& key, int64_t otherwise) const;
  std::string Toml() const;

  const Inputs& inputs;
  Translation result;
  KafkaSettings settings;
  std::map<std::string, config::Value> values;  // by chronik's key
  std::vector<config::Listener> listeners;      // those of clients
  std::vector<config::Listener> controller_listeners;
};

// `key` must be one of the kernel's.
const config::OptionSpec& SpecOf(std::string_view key);

// The steps, in their order.
void TranslateListeners(Draft& draft);
void TranslateSecurity(Draft& draft);
void TranslateByRules(Draft& draft);
void TranslateCluster(Draft& draft);
void ReportRemaining(Draft& draft);

}  // namespace chronik::from_kafka
