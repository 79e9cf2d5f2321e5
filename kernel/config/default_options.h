// SPDX-License-Identifier: Apache-2.0
// The keys that hold the defaults of topics' and groups' configs. Their values reach the broker as static configs; see
// StaticKafkaConfigs.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/config/config.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::config {

// The row for the default of `key`, which has a broker's name. It is named as the config, less `prefix`, with
// underscores.
OptionSpec DefaultOption(const std::string& section, const metadata::ConfigKey& key, std::string_view prefix = "");

// One line if the key `interval` is not below the key `timeout`.
std::vector<std::string> HeartbeatProblems(const Config& config, std::string_view interval, std::string_view timeout);

}  // namespace chronik::config
