// SPDX-License-Identifier: Apache-2.0
// The Raft core of a group of three: one entry, from its proposal until it is committed. Disk and network answer at
// once. Limit: copying the entry for each of the two followers, the least that replication can be.
#include <cstring>
#include <memory>
#include <utility>

#include "kernel/raft/raft.h"
#include "tests/bench/micro_bench.h"

namespace chronik_bench {
namespace {

namespace raft = chronik::raft;
using chronik::ReplicaId;

constexpr uint64_t kNodes = 3;

std::unique_ptr<raft::RaftGroup> NewReplica(uint64_t id) {
  raft::Options options;
  options.self = ReplicaId(id);
  options.random_seed = id;
  raft::InitialState initial{};
  initial.configuration.voters = {ReplicaId(1), ReplicaId(2), ReplicaId(3)};
  return std::make_unique<raft::RaftGroup>(options, initial);
}

raft::Propose Entry(uint32_t bytes) { return {{{raft::EntryKind::kData, 1, bytes}}}; }

// Three cores whose inputs are carried out in the order in which they arise. Replica 1 leads.
class Cluster {
 public:
  Cluster() {
    for (uint64_t id = 1; id <= kNodes; ++id) replicas_.push_back(NewReplica(id));
    Run(1, raft::CampaignNow{});
  }
  void Run(uint64_t id, raft::Input input) {
    inputs_.emplace_back(id, std::move(input));
    for (size_t next = 0; next < inputs_.size(); ++next) {
      const uint64_t at = inputs_[next].first;
      out_.Clear();
      replicas_[at - 1]->Step(std::move(inputs_[next].second), out_);
      for (const raft::Persist& persist : out_.persist) inputs_.emplace_back(at, raft::StorageDone{persist.sequence});
      for (raft::Message& message : out_.messages) Deliver(std::move(message));
      for (auto& promise : out_.messages_after) Deliver(std::move(promise.second));
    }
    inputs_.clear();
  }
  raft::RaftGroup& replica(uint64_t id) { return *replicas_[id - 1]; }

 private:
  void Deliver(raft::Message message) {
    const uint64_t to = message.to.value;
    inputs_.emplace_back(to, std::move(message));
  }

  std::vector<std::unique_ptr<raft::RaftGroup>> replicas_;
  std::vector<std::pair<uint64_t, raft::Input>> inputs_;
  raft::Output out_;
};

void CommitOnAll(benchmark::State& state, uint32_t bytes) {
  Cluster cluster;
  const chronik::LogIndex before = cluster.replica(1).commit_index();
  for (auto _ : state) cluster.Run(1, Entry(bytes));
  for (uint64_t id = 1; id <= kNodes; ++id) {
    if (cluster.replica(id).commit_index() != before + static_cast<uint64_t>(state.iterations()))
      return state.SkipWithError("a replica does not know all entries to be committed");
  }
}

// The leader alone; its followers' answers are made up.
void CommitOnLeader(benchmark::State& state, uint32_t bytes) {
  Cluster cluster;
  raft::RaftGroup& leader = cluster.replica(1);
  const chronik::raft::SoftState role = leader.soft_state();
  raft::Output out;
  for (auto _ : state) {
    out.Clear();
    leader.Step(Entry(bytes), out);
    leader.Step(raft::StorageDone{out.persist.front().sequence}, out);
    for (const uint64_t follower : {2, 3}) {
      raft::AppendResponse accepted;
      accepted.match = leader.last_index();
      leader.Step(raft::Message{ReplicaId(follower), role.leader, role.term, accepted}, out);
    }
    if (leader.commit_index() != leader.last_index()) return state.SkipWithError("the entry is not committed");
  }
}

Limit CopyToFollowers(size_t bytes) {
  return {"2 x memcpy", [bytes](benchmark::State& state) {
            const std::string entry = Text(bytes, 1);
            std::vector<char> copies(2 * bytes);
            for (auto _ : state) {
              std::memcpy(copies.data(), entry.data(), bytes);
              std::memcpy(copies.data() + bytes, entry.data(), bytes);
              benchmark::ClobberMemory();
            }
          }};
}

}  // namespace

void AddRaft() {
  for (const auto& [bytes, name] : {std::pair(100u, "100 B"), std::pair(16u << 10, "16 KiB")}) {
    Compare("Raft, leader: commit " + std::string(name),
            [bytes](benchmark::State& state) { CommitOnLeader(state, bytes); }, {CopyToFollowers(bytes)});
    Compare("Raft, all three: commit " + std::string(name),
            [bytes](benchmark::State& state) { CommitOnAll(state, bytes); }, {CopyToFollowers(bytes)});
  }
}

}  // namespace chronik_bench
