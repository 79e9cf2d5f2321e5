// SPDX-License-Identifier: Apache-2.0
// The exclusive right to move the position of a redrive, which is the sole membership of its consumer group.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

// Each lock joins with a protocol name of its own, so the coordinator rejects a second member without a rebalance. The
// lock of a killed process ends with its session.
class RedriveLock {
 public:
  // Fails if the group has a member, or if the client may not read it.
  RedriveLock(Globals globals, KafkaCluster cluster, std::string group);
  RedriveLock(const RedriveLock&) = delete;
  RedriveLock& operator=(const RedriveLock&) = delete;
  ~RedriveLock();

  // Both fail if the lock is lost. Call Renew before each request that may take up to --timeout.
  void Renew();
  void Commit(const TopicPartition& partition, int64_t next);

 private:
  void Join();
  void Check(int16_t code) const;
  // Follows the coordinator. `request` returns its error code.
  void AtCoordinator(const std::function<int16_t(const Globals&)>& request);

  const Globals globals_;
  const KafkaCluster cluster_;
  const std::string group_;
  const int session_s_;
  std::optional<Globals> coordinator_;
  std::string member_;
  int32_t generation_ = -1;
  std::chrono::steady_clock::time_point renewed_;
};

}  // namespace chronik::ctl
