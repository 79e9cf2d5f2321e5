// SPDX-License-Identifier: Apache-2.0
// The counters chronik_topic_*: client traffic of this node by topic, with bounded cardinality.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "kernel/host/metrics.h"

namespace chronik::partition {

struct TopicTraffic {
  std::atomic<uint64_t> produced_bytes{0};
  std::atomic<uint64_t> produced_records{0};
  std::atomic<uint64_t> fetched_bytes{0};
  std::array<host::ComputedGauge, 3> series;  // last, because they read the counters until they are dropped
};

// Any thread.
class TopicTrafficTable {
 public:
  static constexpr size_t kTopicsMax = 1000;
  static constexpr const char* kOtherTopics = "(other)";  // not a valid topic name

  explicit TopicTrafficTable(host::MetricsRegistry& registry) : registry_(registry) {}

  // The counters are exported while a partition holds them. Topics beyond kTopicsMax share those of kOtherTopics.
  std::shared_ptr<TopicTraffic> Of(const std::string& topic);

 private:
  host::MetricsRegistry& registry_;
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<TopicTraffic>> topics_;
};

}  // namespace chronik::partition
