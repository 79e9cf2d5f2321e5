// SPDX-License-Identifier: Apache-2.0
// Copies the records of one link into the partitions that this node leads. Drives Copy.
//
// Each broker of the source has a session of its own, so that it can fail alone. A session fetches for all its
// partitions, and fetches again once they have committed. Shard 0 only; batches are checked and appended on their
// partitions' shards.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/links/pure/copy.h"
#include "features/links/seed.h"
#include "kernel/base/cancellable.h"
#include "kernel/base/timer.h"
#include "kernel/controller/context.h"

namespace chronik::link {

class Copier : public Cancellable {
 public:
  Copier(controller::Context& context, const OpenSession& open_source)
      : context_(context), open_source_(open_source), timer_(context.executor) {}

  // Call it periodically. `bytes_max` bounds the records that are fetched and not committed.
  void Tick(const metadata::Link& link, const std::vector<metadata::TopicPtr>& topics, const Seeds& seeds,
            uint64_t bytes_max);
  void Report(Reports& reports) const;
  // A line for each partition that is stuck.
  std::vector<std::string> Stuck() const;

 private:
  struct Slot {
    metadata::TopicPtr topic;
    int32_t partition = 0;
    std::optional<Copy> copy;  // empty until the log has been read
    Route route = kNoRoute;
    bool wanted = false;
    bool fetching = false;
    bool appending = false;
    bool interrupted = false;  // the source may have been replaced unseen since the last fetch
    Instant rests_until;
    Instant served_at;   // when it last got records
    Instant stepped_at;  // when it last took a response without a problem
    Instant sound_at;    // when it last advanced, or had nothing to do
    std::string problem;
    KeepRules keep_rules;
    std::optional<Seed> seed;  // dropped if it is of no use
    bool seed_matches = false;
    bool lost_seed = false;  // see KeepRules
    Offset seed_lacks{-1};   // the source is asked for this offset
    uint64_t fetched_bytes = 0;
  };
  struct Lane {
    std::unique_ptr<Session> session;
    bool busy = false;
    bool has_deferred = false;  // confirmations, in the last fetch
  };

  bool IsDue(const Slot& slot) const;
  void FetchAll();
  void DeferConfirmations(Lane& lane, std::vector<GroupId>& groups) const;
  void Fetch(Route route, std::vector<GroupId> groups, uint64_t max_bytes);
  void OnFetched(Route route, const std::vector<GroupId>& groups, std::vector<Fetched> fetched);
  void Step(GroupId group, std::optional<Fetched> fetched, Callback<bool> done);
  static bool IsSeeding(const Slot& slot);
  void ReadFromSeed(GroupId group, const Seed& seed);
  void OnSeedRead(GroupId group, Offset wanted, const Result<Fetched>& read);
  void Fail(Slot& slot, const Error& error) const;

  controller::Context& context_;
  const OpenSession& open_source_;
  Timer timer_;  // pending while the link's rate allows no fetch
  metadata::Link link_;
  std::map<GroupId, Slot> slots_;
  std::map<Route, Lane> lanes_;
  uint64_t bytes_max_ = 0;
  uint64_t appending_bytes_ = 0;
  size_t seed_reads_ = 0;
  Instant paid_until_;
};

}  // namespace chronik::link
