// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/status_source.h"

#include <utility>

#include "kernel/base/activity.h"

namespace chronik::admin {

using SteadyClock = std::chrono::steady_clock;

std::shared_ptr<const ClusterStatus> StatusSource::Get() {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  const SteadyClock::time_point now = SteadyClock::now();
  if (state.latest && now - state.latest->taken < options_.max_age) return state.latest;
  const SteadyClock::time_point deadline = state.asked.value_or(now) + options_.patience;
  if (!state.asked) {
    state.asked = now;
    const bool for_groups = !std::exchange(state.groups_pending, true);
    lock.unlock();
    const Activity before = std::exchange(CurrentActivity(), {"status"});
    Ask(for_groups);
    CurrentActivity() = before;
    lock.lock();
  }
  // The groups come separately: they wait for every shard, and the rest must tell of one that is stuck.
  state.changed.wait_until(lock, deadline, [&state] { return !state.asked && !state.groups_pending; });
  if (!state.collected) return state.latest;
  ClusterStatus status = *std::exchange(state.collected, std::nullopt);
  status.groups = state.groups;
  status.groups.complete &= !state.groups_pending;
  const std::shared_ptr<const ClusterStatus> before = state.latest;
  lock.unlock();
  const bool has_rates = before && status.taken - before->taken < std::chrono::minutes(2);
  status.usage = has_rates
                     ? UsageByTopic(status.partitions, SampleTraffic(before->partitions), status.taken - before->taken)
                     : UsageByTopic(status.partitions, {}, {});
  status.reasons = WhatIsWrong(status.cluster, status.partitions);
  auto latest = std::make_shared<const ClusterStatus>(std::move(status));
  lock.lock();
  return state.latest = std::move(latest);
}

void StatusSource::Ask(bool for_groups) {
  broker_.DescribeCluster([&broker = broker_, state = state_](model::ClusterReport cluster) {
    broker.DescribePartitions(
        "", [state, cluster = std::move(cluster)](Result<std::vector<model::PartitionReport>> partitions) mutable {
          const std::scoped_lock lock(state->mutex);
          if (partitions.ok())
            state->collected = ClusterStatus{std::move(cluster), *std::move(partitions), {}, {}, SteadyClock::now()};
          state->asked.reset();
          state->changed.notify_all();
        });
  });
  if (!for_groups) return;
  broker_.DescribeGroups(options_.groups_of_all_brokers, [state = state_](model::GroupsReport groups) {
    const std::scoped_lock lock(state->mutex);
    state->groups = std::move(groups);
    state->groups_pending = false;
    state->changed.notify_all();
  });
}

}  // namespace chronik::admin
