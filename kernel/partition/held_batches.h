// SPDX-License-Identifier: Apache-2.0
// The batches of one partition for which its write rule has no verdict yet. Later batches of the same connection wait
// behind them, so their order stays; other connections pass. Shard thread only.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/timer.h"
#include "kernel/model/data_requests.h"

namespace chronik::partition {

struct ClientBatch {
  Bytes records;
  model::Acks acks = model::Acks::kAll;
  bool zstd_allowed = true;
  model::ProduceTransaction transaction;
  std::shared_ptr<const model::Sender> sender;
  Callback<model::ProduceOutcome> done;
};

class HeldBatches {
 public:
  // Returns false if the batch must wait on, and has then left it unchanged.
  using Attempt = UniqueFunction<bool(ClientBatch&, Duration waited)>;

  HeldBatches(Executor& executor, Attempt attempt)
      : executor_(executor), attempt_(std::move(attempt)), timer_(executor) {}

  bool empty() const { return by_peer_.empty(); }
  bool Holds(const model::Sender& sender) const { return by_peer_.contains(sender.peer); }

  void Push(ClientBatch batch) {
    auto& queue = by_peer_[batch.sender->peer];
    queue.push_back({std::move(batch), executor_.Now()});
    RetryLater();
  }

  void FailAll(const model::ProduceOutcome& refusal) {
    timer_.Cancel();
    for (auto& [peer, queue] : std::exchange(by_peer_, {})) {
      for (Held& held : queue) held.batch.done(refusal);
    }
  }

 private:
  static constexpr std::chrono::milliseconds kRetryInterval{25};

  struct Held {
    ClientBatch batch;
    Instant since;
  };

  void RetryLater() {
    if (by_peer_.empty() || timer_.pending()) return;
    timer_.Start(kRetryInterval, [this] {
      for (auto next = by_peer_.begin(); next != by_peer_.end();) {
        const std::string peer = next->first;
        Retry(peer);
        next = by_peer_.upper_bound(peer);
      }
      RetryLater();
    });
  }

  // An answer lets the connection dispatch its next request, so Push and FailAll may run inside an attempt.
  void Retry(const std::string& peer) {
    for (auto at = by_peer_.find(peer); at != by_peer_.end(); at = by_peer_.find(peer)) {
      std::deque<Held>& queue = at->second;
      if (queue.empty()) break;
      Held held = std::move(queue.front());
      queue.pop_front();
      if (!attempt_(held.batch, executor_.Now() - held.since)) return queue.push_front(std::move(held));
    }
    by_peer_.erase(peer);
  }

  Executor& executor_;
  Attempt attempt_;
  Timer timer_;
  std::map<std::string, std::deque<Held>> by_peer_;
};

}  // namespace chronik::partition
