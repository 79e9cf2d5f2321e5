// SPDX-License-Identifier: Apache-2.0
// Asks a broker what its admin API would answer for health and safe-to-stop.
#pragma once

#include <functional>
#include <vector>

#include "kernel/admin/health.h"
#include "tests/simulation/brokers/caller.h"

namespace chronik::sim::brokers {

enum class Question : uint8_t { kHealth, kSafeToStop };

using Reasons = std::vector<admin::Reason>;

// `done` gets null if the broker does not serve or does not answer.
inline void Inquire(Caller& caller, size_t slot, Question question, std::function<void(const Reasons*)> done) {
  const auto ask = [question](Node& node, ShardId, auto answer) {
    broker::Admin& api = node.broker().admin();
    const auto judge = [&api, question, answer](const model::ClusterReport& cluster) {
      api.DescribePartitions("", [question, answer, cluster](const auto& partitions) {
        answer(question == Question::kHealth ? admin::WhatIsWrong(cluster, *partitions)
                                             : admin::WhyNotStop(cluster, *partitions));
      });
    };
    question == Question::kHealth ? api.DescribeCluster(judge) : api.DescribeConfirmedCluster(judge);
  };
  caller.Call<Reasons>(slot, ShardId(0), std::chrono::seconds(3), ask, std::move(done));
}

}  // namespace chronik::sim::brokers
