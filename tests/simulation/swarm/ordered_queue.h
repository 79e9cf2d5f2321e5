// SPDX-License-Identifier: Apache-2.0
// A share group with share.ordering=key, whose workers accept, reject, release and forget jobs with skewed keys among
// the faults. Its dead-letter topic is created late, so that dead records block their keys for a while.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "features/queues/pure/share_requests.h"
#include "tests/simulation/swarm/key_order_oracle.h"
#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

class OrderedQueue {
 public:
  static constexpr int kWorkers = 3;

  explicit OrderedQueue(World& world) : world_(world), client_(world.client) {}

  void Create();
  // Each sends a few requests, any of which may fail.
  void Produce();
  void Work(int worker);
  // Without faults: finishes the jobs, has the oracle judge, and marks the topics for deletion.
  void Audit();

 private:
  void CreateLetterTopic();
  void Join();
  std::vector<share::Acknowledgement> DrawVerdicts(const model::ShareFetchOutcome& fetched, Instant asked);
  bool IsDoneTo(Offset end);
  std::map<Offset, KeyOrderOracle::Job> ReadLog();

  World& world_;
  Client& client_;
  KeyOrderOracle oracle_;
  model::PartitionRef ref_;
  uint64_t last_job_ = 0;
  size_t produced_ = 0;
  bool has_dead_jobs_ = false;
  bool careless_ = true;  // workers also release jobs, and let locks expire
};

}  // namespace chronik::sim::swarm
