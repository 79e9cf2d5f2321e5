// SPDX-License-Identifier: Apache-2.0
// Apache Kafka's names of broker settings, so that an operator who writes one is told ours.
#pragma once

#include <string>
#include <string_view>

namespace chronik::config {

// A clause such as "; Kafka's num.partitions is broker.default_partitions here", or "" if Kafka has no such setting.
// Letter case does not count, and underscores and hyphens stand for dots.
std::string KafkaNameHint(std::string_view name);

}  // namespace chronik::config
