// SPDX-License-Identifier: Apache-2.0
// Collects the broker's reports for a scrape or a page. Nothing is computed while nobody asks, and a stuck broker
// delays the caller only briefly, because the same thread answers the liveness probe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "kernel/admin/health.h"
#include "kernel/admin/topic_usage.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

struct ClusterStatus {
  model::ClusterReport cluster;
  std::vector<model::PartitionReport> partitions;
  std::vector<Reason> reasons;
  model::GroupsReport groups;
  std::chrono::steady_clock::time_point taken;
  std::map<std::string, TopicUsage> usage = {};
};

class StatusSource {
 public:
  struct Options {
    bool groups_of_all_brokers = false;
    std::chrono::milliseconds max_age{1000};  // limits the load that frequent requests put on shard 0
    std::chrono::milliseconds patience{750};
  };

  // `broker` outlives this.
  StatusSource(broker::Admin& broker, Options options) : broker_(broker), options_(options) {}

  // Any thread but a shard's. If the broker does not answer in time, the result is the last status, or null.
  std::shared_ptr<const ClusterStatus> Get();

 private:
  // Shared with the broker's callbacks, which may run after this object is gone.
  struct State {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<std::chrono::steady_clock::time_point> asked;  // while a round is under way
    std::optional<ClusterStatus> collected;                      // by that round; without reasons
    bool groups_pending = false;
    model::GroupsReport groups{{}, false};
    std::shared_ptr<const ClusterStatus> latest;
  };

  void Ask(bool for_groups);

  broker::Admin& broker_;
  const Options options_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace chronik::admin
