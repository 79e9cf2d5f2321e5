// SPDX-License-Identifier: Apache-2.0
// One Fetch request. A round has two phases. First the shards whose PublishedEnds show news read what they have in
// memory. Then the home shard hands out the byte limit in the order of the request (KIP-74), and has the rest read from
// the log store.
//
// If a round gave too little, the request waits until a partition has more or the time is up, and reads again.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/model/data_requests.h"
#include "kernel/partition/shard_map.h"

namespace chronik::partition {

class FetchOperation : public DataWatcher, public std::enable_shared_from_this<FetchOperation> {
 public:
  FetchOperation(const ShardMap& shards, ShardState& home, model::FetchRequest request,
                 Callback<std::vector<model::FetchOutcome>> done);

  // On the home shard; `done` comes later, never inside.
  void Start();
  void OnData() override;  // on a partition's shard

 private:
  static constexpr uint32_t kSmallRestShare = 8;

  struct Visit {
    ShardState* shard;
    std::vector<size_t> items;
    std::vector<size_t> to_read;  // those of them that the shard has to read in this round
  };

  PublishedEnds::Selection SelectionOf(const Visit& visit) const { return {id_, request_.items, visit.items}; }
  void ReadRound();
  void ReadCachedOn(const Visit& visit);
  void OnShardRead();
  uint64_t StoreBytesWanted() const;
  void Allot();
  void ReleaseQuota();
  uint64_t Left() const;
  void ReadAgain(size_t item, uint64_t left);
  void OnReadAgain(size_t item, uint64_t left, uint64_t reserved, model::FetchOutcome outcome);
  void Count(size_t item, uint64_t left);
  void RoundDone();
  void WatchAll();
  void EndWait();
  void Finish();
  bool ShouldAnswer() const;

  const ShardMap shards_;
  ShardState& home_;
  const uint64_t id_;
  const model::FetchRequest request_;
  Callback<std::vector<model::FetchOutcome>> done_;
  std::vector<Visit> visits_;                  // one for each shard of its partitions
  std::vector<model::FetchOutcome> outcomes_;  // empty while it waits
  std::vector<uint8_t> cold_;  // by item: its records are not in memory. Bytes, as shards write in parallel
  size_t item_ = 0;            // the next to get its part of the limit
  size_t pending_ = 0;         // shards or reads that have not reported back
  uint64_t bytes_ = 0;         // gathered in this round, or reserved for what is being read
  Executor::TimerId quota_timer_ = 0;
  uint64_t quota_ = 0;   // held of the home shard's ReadQuota
  bool enough_ = false;  // what comes next in this round waits for another request
  bool full_ = false;    // a limit kept batches out of this round
  SinkWait sink_wait_;   // of this round
  bool reading_ = false;
  bool timed_out_ = false;
  bool watching_ = false;
  std::atomic<bool> woken_{false};  // since it began to watch
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::partition
