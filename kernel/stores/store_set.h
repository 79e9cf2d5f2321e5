// SPDX-License-Identifier: Apache-2.0
// The log stores of one node. It starts and judges them, keeps the catalog, and finds or chooses the store of each log.
//
// A Raft member has one log: the one that the catalog names. That store is named durably before the log is created, and
// while it is offline the log is neither opened nor created elsewhere. Any other copy is left over from a move.
//
// Such a copy is deleted only if it is neither `leaving` nor set aside. A copy stays `busy` until the catalog names it.
//
// Shard 0 only, unless a method says otherwise.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "kernel/stores/catalog.h"
#include "kernel/stores/placement.h"
#include "kernel/stores/record.h"
#include "kernel/stores/replacement.h"

namespace chronik::stores {

// Replicas wait so long for a store that recovers its logs. Then the node serves without them until it has.
inline constexpr std::chrono::seconds kStartPatience{30};

class StoreSet {
 public:
  struct Member {
    std::string name;
    std::unique_ptr<Store> store = {};  // null if it is missing
    std::unique_ptr<Record> record = {};
    model::StoreState state = model::StoreState::kUnused;
    std::string detail = {};
    Instant since = {};  // of the state
    model::DiskSpace space = {};
    Label label = {};                          // in the store
    std::set<GroupId> logs = {};               // that may be in the store
    std::map<GroupId, TopicId> replicas = {};  // that the shards have asked for, except internal ones
    std::map<TopicId, size_t> topics = {};     // their counts
    std::set<GroupId> busy = {};               // logs that are being copied here, or deleted
    std::set<GroupId> leaving = {};            // moved away, but the durable catalog may still name them here
    uint64_t reserved_bytes = 0;               // for copies from other nodes
    uint64_t stamped_appends = 0;
    bool replacing = false;
    bool stamping = false;
    bool measuring = false;
  };
  struct Hooks {
    std::function<uint64_t()> random;
    std::function<void(const Member&)> on_state;
    std::function<void(const Error&)> on_fatal;
  };
  struct Reservation {
    size_t store = kDefaultStore;
    uint64_t bytes = 0;  // that are still to come
  };
  // The node's knowledge of a group, for Sweep.
  enum class Fate : uint8_t { kUnknown, kRunning, kObsolete };

  // The first store is the default one.
  StoreSet(std::vector<StoreOptions> stores, std::vector<Executor*> shards, uint32_t high_percent);

  // Starts the other stores, before the first replica is assigned. `stored` lists the groups of the default store.
  void Start(const std::vector<GroupId>& stored, Hooks hooks);
  // The node has stored its cluster version, and told the default store. The others follow that one.
  void ShareClusterVersion();
  void Tick();  // every second
  void Stop();

  // These four run on the shard that they name, and call back there.
  // The node has never had another store than the default one, and so has no catalog.
  bool plain() const { return plain_; }
  // kNotFound: the store is offline. Inside the call if the node is plain.
  void Locate(ShardId shard, GroupId group, uint32_t generation, Need need, Callback<Result<Store*>> done);
  void Delete(ShardId shard, GroupId group, Callback<Status> done);
  // Names the copy in `to` as the log. It fails only at a stop, with an unknown outcome.
  void Switch(ShardId shard, GroupId group, uint32_t generation, size_t to, Callback<Status> done);

  bool loading() const { return !plain_ && !loaded_; }
  bool loaded() const { return loaded_; }
  const std::deque<Member>& members() const { return members_; }
  const Catalog& catalog() const { return catalog_; }
  size_t HomeOf(GroupId group) const;
  // Adds the catalog's pin and barred stores.
  Need Complete(GroupId group, Need need) const;
  std::vector<Candidate> Candidates(const TopicId& topic = {}) const;
  // Whether a store of that class is starting or being replaced. Another one would get all new replicas meanwhile.
  bool AwaitsStore(const std::string& storage_class) const;
  // A store of that class that this data directory has never been able to use, or null. After the loss of the data
  // directory, the class's replicas were probably there, and may not fit into the other stores.
  const Member* FindUnclaimedStore(const std::string& storage_class) const;
  // Measures the stores that answer within a second.
  void Refresh(Task done);
  // Replaces all reservations. A new log is created in the store that is reserved for it.
  void Reserve(std::map<GroupId, Reservation> reservations);
  // The replicas that would be lost with the store, also those that no shard has asked for yet.
  size_t CountReplicas(size_t store) const;
  uint64_t appends() const;

  // Reserves the log in that store for a copy. False: not now.
  bool BeginCopy(size_t store, GroupId group);
  void Release(size_t store, GroupId group);
  // Deletes copies of replicas that run from another store, and logs that have become obsolete while their store was
  // away.
  void Sweep(const std::function<Fate(GroupId)>& fate_of);

  // kOnline, kFull or kHung, of a store that is in one of these states.
  void SetCondition(size_t store, model::StoreState state, std::string detail);
  // Takes it offline until the node restarts.
  void Fail(size_t store, const std::string& why);
  void SetReplacing(size_t store, bool replacing);
  // Takes an empty, old or foreign store into use. The logs that it keeps skip terms, as in a forced recovery, because
  // the archive and other replicas may know later ones.
  void Adopt(size_t store, const Replacement& plan, Callback<Status> done);
  void DeleteSetAside(size_t store, Callback<Status> done);
  void SetDraining(size_t store, bool draining, Callback<Status> done);
  void Pin(GroupId group, size_t store, Callback<Status> done);

 private:
  CatalogEntry& EntryOf(size_t store) { return catalog_[members_[store].name]; }
  void OnCatalog(const Result<Bytes>& stored);
  void OnStarted(size_t store, const Result<std::vector<GroupId>>& groups);
  void OnLabel(size_t store, const Result<Bytes>& stored);
  void SetState(size_t store, model::StoreState state, std::string detail = {});
  void Measure(size_t store);
  void Count(size_t store, GroupId group, TopicId topic);
  void Uncount(GroupId group);
  void Stamp(size_t store, Callback<Status> done);
  void Commit(Callback<Status> done);
  bool MustWait(GroupId group, const Need& need) const;
  void Find(GroupId group, uint32_t generation, Need need, Callback<Result<Store*>> done);
  void Name(GroupId group, uint32_t generation, size_t store, Callback<Status> done);
  void Discard(GroupId group, Callback<Status> done);
  void Destroy(size_t store, GroupId group, Callback<Status> done);
  void Resume();

  const std::vector<Executor*> shards_;
  Executor& executor_;
  const uint32_t high_percent_;
  std::deque<Member> members_;
  Store* default_store_ = nullptr;
  Hooks hooks_;
  Catalog catalog_;
  std::map<GroupId, Reservation> reservations_;
  bool plain_ = true;
  bool loaded_ = false;
  bool stopped_ = false;
  std::vector<Task> waiting_;  // for a change of any store, or the next tick
};

}  // namespace chronik::stores
