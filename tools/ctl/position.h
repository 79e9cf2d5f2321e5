// SPDX-License-Identifier: Apache-2.0
// Offsets and times as users type and read them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

// RFC 3339, in milliseconds since 1970. A time without a zone is UTC.
std::optional<int64_t> ParseTimestamp(std::string text);
std::string TimestampText(int64_t milliseconds);

// The offset that `where` means in each partition: beginning, end, an offset, a time, or an age such as 10m. A time
// after the last record means the end. Failure(kUsage) names `option`; Failure(kNotReachable) if a leader does not
// answer.
std::map<TopicPartition, int64_t> ResolvePosition(const KafkaCluster& cluster,
                                                  const std::set<TopicPartition>& partitions, const std::string& option,
                                                  const std::string& where);

}  // namespace chronik::ctl
