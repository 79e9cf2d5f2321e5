// SPDX-License-Identifier: Apache-2.0
// Which transactions have ids that match a pattern. That may take 0.1 ms for a byte of an id, so that there are few of
// these scans at a time, and each task goes on with one of them: other tasks of the shard have their turn in between.
//
// Shard thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/clock.h"
#include "kernel/base/regular_expression.h"
#include "kernel/txn/request.h"

namespace chronik::coordinator {

class TransactionScans {
 public:
  using Reply = txn::ListTransactionsReply;

  explicit TransactionScans(Executor& executor) : executor_(executor) {}

  // Leaves those of `list` that match.
  void Add(RegularExpression pattern, Reply list, Callback<Reply> done) {
    if (stopped_) return done({txn::TxnError::kCoordinatorNotAvailable, {}});
    if (scans_.size() >= kMost) return done({txn::TxnError::kCoordinatorLoadInProgress, {}});  // clients ask again
    scans_.push_back({std::move(pattern), std::move(list), 0, {}, std::move(done)});
    scans_.back().matching.error = scans_.back().list.error;
    GoOnLater();
  }
  // Those under way end, and there are no more.
  void Stop() {
    stopped_ = true;
    for (Scan& scan : std::exchange(scans_, {})) scan.done({txn::TxnError::kCoordinatorNotAvailable, {}});
  }

 private:
  static constexpr size_t kMost = 8;
  static constexpr size_t kPortionBytes = 200;

  struct Scan {
    RegularExpression pattern;
    Reply list;
    size_t next;
    Reply matching;
    Callback<Reply> done;
  };

  void GoOnLater() {
    if (scans_.empty() || std::exchange(posted_, true)) return;
    executor_.Post([this] {
      posted_ = false;
      GoOn();
      GoOnLater();
    });
  }
  void GoOn() {
    if (scans_.empty()) return;
    Scan scan = std::move(scans_.front());
    scans_.pop_front();
    auto& all = scan.list.transactions;
    for (size_t bytes = 0; scan.next < all.size() && bytes < kPortionBytes; ++scan.next) {
      bytes += all[scan.next].id.size();
      if (MatchesAll(scan.pattern, all[scan.next].id)) scan.matching.transactions.push_back(std::move(all[scan.next]));
    }
    if (scan.next == all.size()) return scan.done(std::move(scan.matching));
    scans_.push_back(std::move(scan));
  }

  Executor& executor_;
  std::deque<Scan> scans_;  // in turn
  bool posted_ = false;
  bool stopped_ = false;
};

}  // namespace chronik::coordinator
