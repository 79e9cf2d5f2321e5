// SPDX-License-Identifier: Apache-2.0
// Converts between the values of Kafka's broker settings and those of the keys that stand for them. The end of Kafka's
// name tells the unit of a time: .ms, .seconds, .minutes or .hours.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kernel/base/result.h"
#include "kernel/config/config.h"

namespace chronik::config {

struct FromKafka {
  Value value;
  bool is_bound = false;  // see KafkaFit::kNearest
};

// `name` is one of spec.kafka_names. The error is one sentence without the name.
Result<FromKafka> ValueFromKafka(const OptionSpec& spec, std::string_view name, std::string_view text);

// The written numbers and choices that Kafka has too, under its names and in its units. Paths, addresses and lists are
// left out, and so are texts that may hold a secret.
std::map<std::string, std::string> StaticKafkaConfigs(const Config& config);

}  // namespace chronik::config
