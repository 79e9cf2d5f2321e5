// SPDX-License-Identifier: Apache-2.0
// Drives share::Delivery for one group on one partition, during one term of its leader. It serves the waiting fetches
// in turn, with one read at a time, and has one entry in flight, which gathers all acknowledgements since the last.
//
// The partition's shard only. Callbacks may run inside the calls.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "features/queues/dead_letter_writer.h"
#include "features/queues/keyed_batches.h"
#include "features/queues/pure/delay_gate.h"
#include "features/queues/pure/delivery.h"
#include "features/queues/pure/key_gate.h"
#include "features/queues/pure/progress_writer.h"
#include "features/queues/pure/share_requests.h"
#include "features/queues/queue_context.h"
#include "kernel/base/timer.h"

namespace chronik::queues {

class ShareFetch;

class Queue final : public partition::DataWatcher, public std::enable_shared_from_this<Queue> {
 public:
  struct Waiter {
    std::shared_ptr<ShareFetch> fetch;
    size_t item = 0;
    Offset floor{0};  // its response has the batches before this
  };

  Queue(QueueContext context, const share::ProgressTable::Row& row);

  void Start();
  // Takes up changes of the configs and the log start. False: the queue has closed, because the term has ended, the
  // disk is full, the group was reset or share.ordering has changed.
  bool Refresh();
  // Fails all that waits. Changes that are not committed are dropped.
  void Close(const Error& why);

  void Enqueue(Waiter waiter);
  void Dequeue(const ShareFetch& fetch);
  void Acknowledge(const model::ShareAcknowledgeItem& item, Callback<Status> done);
  uint64_t locks() const { return delivery_.locks(); }
  // Whether a new member would get a record now.
  bool HasOffer() const;
  std::vector<share::Held> ListHeld() const;
  std::vector<share::Blocker> ListBlockers() const;

 private:
  // The records for one waiter. In key order they may lie far apart, and take several reads.
  struct Serving {
    Waiter waiter;
    int64_t reserved = 0;
    share::Demand demand;  // of the next read
    int reads = 0;
    model::ShareFetchOutcome outcome = {};
  };

  void OnData() override;
  void Advance();
  void ReportHoldings(std::vector<share::Holding> holdings);
  void ReportStall();
  void ScheduleExpiry();
  Offset ReadableEnd() const;
  Offset DeliverableEnd() const;
  std::optional<Offset> NextKeyRead() const;
  bool ServeNext();
  bool PrepareKeys(bool may_read);
  void ReadFor(Serving serving);
  void OnKeysRead(Offset from, const Result<std::vector<Bytes>>& read);
  void ShortenWait(ShareFetch& fetch) const;
  std::vector<share::Batch> Admit(Offset from, const std::vector<Bytes>& read);
  bool Acquire(Serving& serving, const std::vector<Bytes>& read);
  void EndServing(Serving serving);
  void HandOut(Waiter waiter, int64_t reserved, model::ShareFetchOutcome outcome);
  void Commit();
  void OnCommitted(const Status& status, const share::Progress& progress);

  QueueContext context_;
  const LogIndex id_;
  const Term term_;
  share::Delivery delivery_;
  share::DelayGate delay_;
  const bool in_key_order_;
  std::optional<share::KeyGate> keys_;  // in key order, and for the backlogs that it has left
  share::ProgressWriter writer_{id_};
  KeyedBatches keyed_batches_;
  std::shared_ptr<DeadLetterWriter> dead_letters_;
  std::optional<uint64_t> image_version_;  // of the settings
  std::optional<Error> closed_;
  size_t counted_bytes_ = 0;
  std::vector<share::Holding> holdings_;  // as last reported
  bool stalled_ = false;                  // likewise

  std::list<Waiter> waiters_;
  uint64_t record_bytes_ = 1024;  // in the last read; it sizes the next one
  int key_reads_ = 0;             // since a waiter was last served
  bool reading_ = false;
  bool advancing_ = false;

  std::vector<Callback<Status>> gathered_;  // wait for the next entry
  std::vector<Callback<Status>> in_flight_;
  bool committing_ = false;
  bool commit_due_ = false;

  Timer expiry_timer_{context_.shard.executor};
  Instant expiry_;
};

}  // namespace chronik::queues
