// SPDX-License-Identifier: Apache-2.0
// The responses to producers that a partition holds back: a retry until its first copy is committed, and a committed
// batch with acks=all until min.insync.replicas have it. Pure; a callback may use the queue again.
#pragma once

#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/model/data_requests.h"

namespace chronik::partition {

class AckQueue {
 public:
  using Done = Callback<model::ProduceOutcome>;
  struct Retry {
    Offset base_offset;
    model::Acks acks;
    Done done;
  };

  bool empty() const { return retries_.empty() && committed_.empty(); }
  void AwaitCommit(Retry retry) {
    const auto at = std::ranges::upper_bound(retries_, retry.base_offset, {}, &Retry::base_offset);
    retries_.insert(at, std::move(retry));
  }
  std::optional<Retry> PopCommitted(Offset high_watermark) {
    if (retries_.empty() || retries_.front().base_offset >= high_watermark) return std::nullopt;
    return PopFront(retries_);
  }
  std::list<Retry> TakeRetries() { return std::exchange(retries_, {}); }

  // The log is committed up to `index`, so a majority of the voters has it. Returns false if the response has to wait
  // for more copies.
  bool Acknowledge(LogIndex index, size_t voters, size_t min_copies, model::ProduceOutcome outcome, Done done) {
    if (min_copies <= voters / 2 + 1) {
      done(std::move(outcome));
      return true;
    }
    committed_.push_back({index, std::move(outcome), std::move(done)});
    return false;
  }
  // Responds to those for which `copies_of(LogIndex)` suffices. The others wait, at most for their requests' timeouts.
  template <class CopiesOf>
  void Release(size_t min_copies, const CopiesOf& copies_of) {
    while (!committed_.empty() && copies_of(committed_.front().index) >= min_copies) {
      Committed ready = PopFront(committed_);
      ready.done(std::move(ready.outcome));
    }
  }
  // Only a leader learns of further copies.
  void FailCommitted() {
    for (Committed& waiting : std::exchange(committed_, {})) {
      waiting.outcome.error = Error{ErrorCode::kNotEnoughReplicasAfterAppend,
                                    "committed, but on fewer replicas than min.insync.replicas as far as is known"};
      waiting.done(std::move(waiting.outcome));
    }
  }

 private:
  struct Committed {
    LogIndex index;
    model::ProduceOutcome outcome;
    Done done;
  };

  template <class T>
  static T PopFront(std::list<T>& list) {
    T front = std::move(list.front());
    list.pop_front();
    return front;
  }

  std::list<Retry> retries_;        // by offset
  std::list<Committed> committed_;  // by index
};

}  // namespace chronik::partition
