// SPDX-License-Identifier: Apache-2.0
// Apache Kafka's names of broker settings, so that an operator who writes one is told ours.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/config/option.h"

namespace chronik::config {

// Our counterpart by Kafka's name: "broker.default_partitions" for "num.partitions". It is empty if chronik needs none.
using KafkaNames = std::map<std::string, std::string>;

KafkaNames KafkaNamesOf(const std::vector<OptionSpec>& options);

// A clause such as "; Kafka's num.partitions is broker.default_partitions here", or "" if Kafka has no such setting.
// Letter case does not count, and underscores and hyphens stand for dots.
std::string KafkaNameHint(const KafkaNames& names, std::string_view name);

// Whether a variable of this name is meant for Kafka's broker, and not for an application. Spelt as above.
bool IsOnlyOfBrokers(const KafkaNames& names, std::string_view name);

}  // namespace chronik::config
