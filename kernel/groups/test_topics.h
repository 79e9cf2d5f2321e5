// SPDX-License-Identifier: Apache-2.0
// The cluster's topics as a test sets them. This header needs no test framework, so fuzzers can use it too.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/groups/coordinator.h"
#include "kernel/groups/overruns.h"

namespace chronik::groups {

class TestTopics : public Topics {
 public:
  void Set(const std::string& name, int32_t partitions) {
    Topic& topic = topics_[name];
    if (topic.name.empty()) topic.id.bytes[0] = ++last_id_;
    topic.name = name;
    topic.partitions = partitions;
    ++version_;
  }
  void Remove(const std::string& name) {
    topics_.erase(name);
    ++version_;
  }
  std::optional<Topic> Find(const std::string& name) const override {
    const auto found = topics_.find(name);
    return found == topics_.end() ? std::nullopt : std::optional(found->second);
  }
  std::optional<Topic> Find(const TopicId& id) const override {
    for (const auto& [name, topic] : topics_) {
      if (topic.id == id) return topic;
    }
    return std::nullopt;
  }
  std::vector<std::string> Names() const override {
    std::vector<std::string> names;
    for (const auto& [name, topic] : topics_) names.push_back(name);
    return names;
  }
  int64_t Version() const override { return version_; }
  std::optional<Duration> SessionTimeoutOf(const std::string& /*group*/, std::string_view /*type*/) const override {
    return session_timeout;
  }
  Milliseconds RecordLifetime(const std::string& /*name*/) const override { return record_lifetime; }
  uint64_t RecordsSkipped(const TopicId& topic, int32_t partition, Offset from, Offset to) const override {
    return overruns.RecordsSkipped(topic, partition, from, to);
  }
  bool StoresMissedRecords() const override { return stores_missed_records; }

  std::optional<Duration> session_timeout;
  Milliseconds record_lifetime{0};
  Overruns overruns;
  bool stores_missed_records = true;

 private:
  std::map<std::string, Topic> topics_;
  uint8_t last_id_ = 0;
  int64_t version_ = 1;
};

}  // namespace chronik::groups
