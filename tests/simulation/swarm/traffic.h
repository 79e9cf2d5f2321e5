// SPDX-License-Identifier: Apache-2.0
// The clients of a swarm run, each on a simulated thread: idempotent producers, a transactional one, a member of a
// consumer group, two of a share group, and a consumer that checks replicas all the time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/simulation/swarm/world.h"

namespace chronik::sim::swarm {

// Its min.insync.replicas is the number of its voters.
inline constexpr const char* kStrictTopic = "strict";

class Traffic {
 public:
  explicit Traffic(World& world) : world_(world), client_(world.client), process_(world.scheduler, "clients") {}

  // With a topic, there are only share consumers, and producers that write large batches to it.
  void Start(std::string flooded_topic = "");
  // One slow producer for each partition, so that none waits for another. They need no producer id, and retry nothing.
  void StartProbers();
  // Also runs `step` repeatedly until the clients end.
  void Repeat(Duration longest_pause, std::function<void()> step);
  // Each client has to complete what it has begun, and to succeed once more on every partition.
  void Finish() { End(Phase::kFinishing); }
  // The clients give up.
  void Abandon() { End(Phase::kAbandoned); }
  void RunFor(Duration duration);
  Instant LastAckOf(GroupId group) { return acked_at_[group]; }

 private:
  enum class Phase : uint8_t { kRunning, kFinishing, kAbandoned };

  struct Batch {
    model::PartitionRef ref;
    Bytes bytes;
    std::vector<uint64_t> numbers;
    bool transactional = false;
  };
  struct Producer {
    txn::ProducerAndEpoch id;
    std::map<GroupId, int32_t> sequences = {};
  };

  void Spawn(Task body);
  void End(Phase phase);
  // Sleeps a little. False: the client has to give up.
  bool Pause(Duration longest = 60ms);
  bool Lives(GroupId group) const { return world_.ledger.partitions.contains(group); }

  Batch NewBatch(Producer& producer, const model::PartitionRef& ref, uint64_t transaction);
  // One attempt. Returns whether the batch needs no further one.
  bool Send(const Batch& batch);
  void CheckCopies(const model::PartitionRef& ref, Offset offset, const metadata::MetadataImage& image);
  void Produce();
  void RunTransactions();
  bool RunTransaction(Producer& producer);
  bool Commit(const std::string& group, const groups::Request& request);
  void RunGroupMember();

  World& world_;
  Client& client_;
  Process process_;
  Phase phase_ = Phase::kRunning;
  std::string flooded_topic_;
  std::map<GroupId, Instant> acked_at_;
  size_t threads_ = 0;
};

}  // namespace chronik::sim::swarm
