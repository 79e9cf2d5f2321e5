// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/lag.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "kernel/protocol/generated/list_offsets.h"

namespace chronik::ctl {
namespace {

constexpr double kYoungestSeconds = 0.5;
constexpr double kOldestSeconds = 2e9;  // before 1970
constexpr int kBisections = 12;

// A record is older than `younger`, and not older than `older`.
struct AgeRange {
  double middle() const { return std::sqrt(younger * older); }

  double younger = kYoungestSeconds;
  double older = kOldestSeconds;
};
using AgeRanges = std::map<TopicPartition, AgeRange>;

// Returns the first offset of each partition that is not older than the middle of its range, or -1 if there is none.
OffsetMap OffsetsAtMiddles(const Globals& leader, const AgeRanges& ranges, int64_t now_ms) {
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const auto& [partition, range] : ranges) {
    if (request.topics.empty() || request.topics.back().name != partition.first)
      request.topics.emplace_back().name = partition.first;
    const int64_t time = std::max<int64_t>(0, now_ms - std::llround(range.middle() * 1000));
    request.topics.back().partitions.push_back({partition.second, -1, time});
  }
  OffsetMap found;
  for (const auto& topic : Ask<protocol::ListOffsetsResponse>(leader, request).topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == 0) found[{topic.name, partition.partition_index}] = partition.offset;
    }
  }
  return found;
}

}  // namespace

Json::Value OffsetIn(const OffsetMap& offsets, const TopicPartition& partition) {
  return offsets.contains(partition) ? Json::Value(Json::Int64{offsets.at(partition)}) : Json::Value();
}

Json::Value LogBounds::LagOf(const TopicPartition& partition, const OffsetMap& committed) const {
  if (!Has(partition)) return {};
  const int64_t start = starts.at(partition);
  const int64_t end = ends.at(partition);
  if (!committed.contains(partition)) return start < end ? Json::Value() : Json::Value(0);
  return Json::Int64{std::max<int64_t>(0, end - std::max(start, committed.at(partition)))};
}

Json::Value LogBounds::LagOf(const std::set<TopicPartition>& partitions, const OffsetMap& committed) const {
  int64_t sum = 0;
  for (const TopicPartition& partition : partitions) {
    const Json::Value lag = LagOf(partition, committed);
    if (lag.isNull()) return {};
    sum += lag.asInt64();
  }
  return Json::Int64{sum};
}

// Searches by time instead of fetching the records, because that needs only the right to describe the topic.
std::map<TopicPartition, double> AgesAt(const KafkaCluster& cluster, const OffsetMap& offsets) {
  const int64_t now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  std::map<std::string, AgeRanges> by_leader;
  for (const auto& [partition, offset] : offsets) by_leader[cluster.AtLeader(partition).bootstrap][partition];
  std::map<TopicPartition, double> ages;
  for (auto& [address, ranges] : by_leader) {
    const Globals leader = cluster.AtLeader(ranges.begin()->first);
    AgeRanges everything = ranges;
    for (auto& [partition, range] : everything) range.younger = range.older;
    OffsetMap firsts = OffsetsAtMiddles(leader, everything, now_ms);  // compaction may have removed all before them
    for (int i = 0; i < kBisections && !ranges.empty(); ++i) {
      const OffsetMap found = OffsetsAtMiddles(leader, ranges, now_ms);
      std::erase_if(ranges, [&found](const auto& range) { return !found.contains(range.first); });
      for (auto& [partition, range] : ranges) {
        const int64_t first = found.at(partition);
        const bool reaches_record = first >= 0 && first <= std::max(offsets.at(partition), firsts[partition]);
        (reaches_record ? range.older : range.younger) = range.middle();
      }
    }
    for (const auto& [partition, range] : ranges) ages[partition] = range.middle();
  }
  return ages;
}

}  // namespace chronik::ctl
