// SPDX-License-Identifier: Apache-2.0
// chronik's counterparts of Apache Kafka's broker settings, for messages.
#pragma once

#include <optional>
#include <string_view>

namespace chronik {

// "broker.default_partitions" for "num.partitions". Empty if chronik needs no such setting, and nullopt if the table
// does not have the name.
std::optional<std::string_view> CounterpartOfKafkaSetting(std::string_view name);

}  // namespace chronik
