// SPDX-License-Identifier: Apache-2.0
// Keeps a replica that joins its group from the shards until a store has room for the copy, and reserves that room
// until the copy is done. Every copy between nodes passes here, whoever has ordered it. Drives stores::Placement.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/controller/peers/size_exchange.h"

namespace chronik::controller {

class ReplicaIntake {
 public:
  using Replicas = std::vector<model::LocalReplica>;

  ReplicaIntake(Context& context, SizeExchange& sizes) : context_(context), sizes_(sizes), timer_(context.executor) {}

  // `stored` lists the groups of the default store. `deliver` gets the replicas that have waited.
  void Start(const std::vector<GroupId>& stored, std::function<void(Replicas)> deliver);
  void Stop() { timer_.Cancel(); }
  // Returns those of `assigned` that need not wait.
  Replicas Filter(const std::vector<GroupId>& removed, Replicas assigned);
  // The rest of the move between two stores that is in progress.
  void ReserveForMove(stores::StoreSet::Reservation move) { move_ = move; }
  stores::Placement CurrentPlacement() const;

  // Some replica waits for its size or for a store's start, and not yet for room.
  bool deciding() const;
  bool LacksRoom(GroupId group) const { return waiting_.contains(group) && waiting_.at(group).refused_since; }
  // The replicas that have lacked room for a while.
  model::ReplicaSizes homeless() const;
  std::string obstacle() const;
  void CountWaiting(model::StoreReports& reports) const;

 private:
  struct Waiting {
    model::LocalReplica replica;
    Instant since;
    std::optional<uint64_t> bytes = {};
    std::optional<Instant> refused_since = {};
  };
  struct Copy {
    Instant since;
    std::optional<size_t> store = {};  // until its log exists
    uint64_t bytes = 0;                // at its source
  };

  void Schedule(Duration delay);
  void Measure();
  void DeliverStored();
  void Decide(const model::ReplicaSizes& theirs, const model::ReplicaSizes& own);
  void ReserveForCopies(const model::ReplicaSizes& theirs, const model::ReplicaSizes& own);
  const stores::StoreSet::Member* StoreAwaitedBy(const Waiting& waiting) const;
  bool MayDecide(const Waiting& waiting) const;
  void Admit(GroupId group, Copy copy, Replicas& out);

  Context& context_;
  SizeExchange& sizes_;
  std::function<void(Replicas)> deliver_;
  std::set<GroupId> stored_;    // until the first assignment
  std::set<GroupId> admitted_;  // without the founders of their groups
  std::map<GroupId, Waiting> waiting_;
  std::map<GroupId, Copy> copies_;
  stores::StoreSet::Reservation move_;
  bool measuring_ = false;
  Timer timer_;
};

}  // namespace chronik::controller
