// SPDX-License-Identifier: Apache-2.0
// One Fetch request: visits the shards of its partitions one after the other, so that the byte limit holds over all of
// them; if that gave too little, waits until a partition has more or the time is up, and reads again.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "kernel/broker/broker.h"
#include "kernel/broker/produce_operation.h"
#include "kernel/broker/shard_state.h"

namespace chronik::broker {

class FetchOperation : public DataWatcher, public std::enable_shared_from_this<FetchOperation> {
 public:
  FetchOperation(const ShardMap& shards, ShardState& home, FetchRequest request,
                 Callback<std::vector<FetchOutcome>> done);

  // On the home shard; `done` comes later, never inside.
  void Start();
  void OnData() override;  // on a partition's shard

 private:
  static constexpr uint32_t kSmallRestShare = 8;

  struct Visit {
    ShardState* shard;
    std::vector<size_t> items;
  };

  void ReadRound();
  void VisitNext();
  void ReadOn(ShardState& shard);
  uint64_t Left() const;
  void ReadItem(ShardState& shard, size_t item, uint64_t left);
  void ReadDone(ShardState& shard);
  void Add(size_t item, uint64_t left, FetchOutcome outcome);
  void VisitDone();
  void RoundDone();
  void WatchAll();
  void EndWait();
  void Finish();
  bool ShouldAnswer() const;

  const ShardMap shards_;
  ShardState& home_;
  const FetchRequest request_;
  Callback<std::vector<FetchOutcome>> done_;
  std::vector<Visit> visits_;           // in the order in which the request first names a partition of theirs
  std::vector<FetchOutcome> outcomes_;  // empty while it waits
  size_t visit_ = 0;                    // index in visits_ of the shard being read
  size_t item_ = 0;                     // index in its items of the next to read
  uint64_t bytes_ = 0;                  // gathered in this round, or reserved for what is being read
  size_t cold_reads_ = 0;               // of the visited shard, under way
  bool enough_ = false;                 // what comes next in this round waits for another request
  bool full_ = false;                   // max_bytes kept batches out of this round
  bool reading_ = false;
  bool timed_out_ = false;
  bool watching_ = false;
  std::atomic<bool> woken_{false};  // since it began to watch
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::broker
