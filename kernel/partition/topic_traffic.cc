// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/topic_traffic.h"

namespace chronik::partition {

std::shared_ptr<TopicTraffic> TopicTrafficTable::Of(const std::string& topic) {
  const std::scoped_lock lock(mutex_);
  if (!topics_.contains(topic)) std::erase_if(topics_, [](const auto& entry) { return entry.second.expired(); });
  const std::string label = topics_.contains(topic) || topics_.size() < kTopicsMax ? topic : kOtherTopics;
  if (auto known = topics_[label].lock()) return known;

  auto traffic = std::make_shared<TopicTraffic>();
  const auto series = [&](const char* name, const char* help, const std::atomic<uint64_t>& count) {
    return registry_.CounterFrom(name, help, {{"topic", label}},
                                 [&count] { return static_cast<double>(count.load()); });
  };
  traffic->series = {
      series("chronik_topic_produced_bytes_total", "Bytes of batches appended as the leader", traffic->produced_bytes),
      series("chronik_topic_produced_records_total", "Records appended as the leader", traffic->produced_records),
      series("chronik_topic_fetched_bytes_total", "Bytes of batches read for consumers", traffic->fetched_bytes)};
  topics_[label] = traffic;
  return traffic;
}

}  // namespace chronik::partition
