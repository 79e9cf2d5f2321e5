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

// RFC 3339, in milliseconds since 1970. A time without a zone is UTC. Returns nothing for a day that no month has.
std::optional<int64_t> ParseTimestamp(std::string text);
std::string TimestampText(int64_t milliseconds);
// Whether the number is a time in seconds between 2011, when Kafka appeared, and a year from now.
bool IsRecentEpochSeconds(int64_t number);

inline constexpr const char* kPositionHelp =
    "beginning, end, an offset, a time such as 2030-01-31T12:00:00Z or @1896091200000, or an age such as 10m";

// A place in a log: an offset, or else the first record at or after a time.
struct Position {
  std::optional<int64_t> offset;
  int64_t timestamp_ms = kLatest;  // or kEarliest
};

// A time in the future means the end of the log, so a mistyped one would skip or delete all records.
enum class Future : uint8_t { kRefused, kAllowed };

// Takes the forms of kPositionHelp. Failure(kUsage) names `option`.
Position ParsePosition(const std::string& option, const std::string& where, Future future = Future::kRefused);
// Failure(kUsage) if the offset is beyond all `ends`. It is then a mistake, such as a time without its '@'.
void RefuseOffsetBeyondEnds(const std::string& option, int64_t offset, const std::map<TopicPartition, int64_t>& ends);

// The offset that `where` means in each partition. A time after the last record means the end. Failure(kNotReachable)
// if a leader does not answer.
std::map<TopicPartition, int64_t> ResolvePosition(const KafkaCluster& cluster,
                                                  const std::set<TopicPartition>& partitions, const std::string& option,
                                                  const std::string& where, Future future = Future::kRefused);

}  // namespace chronik::ctl
