// SPDX-License-Identifier: Apache-2.0
// One lane: a bounded queue of submitted operations and the thread that commits them. Each round takes what is queued,
// writes it as one frame, syncs once, applies it and completes it: that is the group commit.
#pragma once

#include <chronik/log_store.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "plugins/log_wal/gatherer.h"
#include "plugins/log_wal/group.h"
#include "plugins/log_wal/journal_writer.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

class BulkWriter;
class Store;

inline constexpr uint64_t kRoundBytesMax = 4ull << 20;  // of payload in one frame, unless one operation is larger

class Lane {
 public:
  Lane(Store& store, uint32_t id) : store_(store), id_(id) {}
  ~Lane();

  // Opens the first journal file.
  chr_status Start(std::string* why);
  void Stop();  // commits what is queued first

  struct Operation {
    GroupPtr group;  // null: a barrier
    bool has_record = true;
    // A kState whose state the lane fills in: see Store::Seal. The host does not know of it, so it neither counts as in
    // flight nor cancels anything.
    bool seals = false;
    bool renews = false;       // the journal file, if it has frames of an earlier JournalPool::epoch
    bool follower = false;     // CHR_LOG_HINT_FOLLOWER
    bool client = false;       // CHR_LOG_HINT_CLIENT
    bool defers_sync = false;  // CHR_LOG_DEFER_SYNC
    Record record;
    uint32_t host_lane = 0;  // that gets the completion
    uint64_t tag = 0;
    uint64_t bytes = 0;
    chr_done done{};             // instead of a completion: destroy, and the store's own
    chr_status status = CHR_OK;  // below 0: it is not part of the frame
    uint64_t last_index = 0;     // of the group afterwards
    // Set by BulkWriter for an append by reference: the segment with its entries, and where they begin.
    SegmentPtr segment;
    PayloadLocation location;
  };
  // CHR_PENDING, or CHR_E_BUSY without having taken it.
  chr_status Enqueue(Operation operation);
  // The store's own operations are refused only after Stop, through their `done`.
  void EnqueueOwn(Operation operation);
  uint64_t inflight_bytes() const { return inflight_bytes_.load(std::memory_order_relaxed); }
  // Whether a start would have much of the journal to read. SettleSoon ends that, and returns whether it was so.
  bool should_settle() const { return journal_.should_settle(); }
  bool SettleSoon();

 private:
  using Outcome = JournalWriter::Outcome;

  struct Submitter {
    uint64_t inflight_bytes = 0;
    bool wants_writable = false;
  };

  void Run();
  // What a lane does after it has been idle for so long.
  struct Chore {
    uint64_t delay_ns;
    void (Lane::*run)();
  };
  std::optional<Chore> NextChore() const;
  void SyncInBackground();
  void SyncReceipt() { journal_.SyncReceiptInBackground(); }
  void AwaitWork(std::unique_lock<Mutex>& lock);
  void Settle();
  bool HasGathered() const;
  void Gather(std::unique_lock<Mutex>& lock);
  std::vector<Operation> TakeRound();
  void AwaitMemory(const std::vector<Operation>& round);
  Outcome Commit(std::vector<Operation>& round);
  void RenewFile(const std::vector<Operation>& round);
  void SyncPayloadsBeforeChanges(const std::vector<Operation>& round);
  Outcome Write(std::vector<Operation>& round, BulkWriter& bulk);
  Outcome AddFrame(FrameBuilder& frame, uint64_t reserve, bool cached, BulkWriter& bulk);
  chr_status Prepare(Operation& operation, std::string* message);
  chr_status PrepareSeal(Operation& operation);
  uint64_t LeavesFree(const Operation& operation) const;
  int FindOffset(Operation& operation, std::string* path);
  void ApplyRound(std::vector<Operation>& round, chr_status outcome);
  void CompleteRound(std::vector<Operation>& round, const std::string& message, uint64_t begun_ns);

  Store& store_;
  const uint32_t id_;

  Mutex mutex_;
  Condition wake_;
  std::deque<Operation> queue_;
  size_t queued_batches_ = 0;  // record batches in `queue_`
  Gatherer gatherer_;
  bool gathers_ = false;  // the thread waits for HasGathered
  bool stopping_ = false;
  bool settles_ = false;                      // without waiting to be idle
  std::map<uint32_t, Submitter> submitters_;  // by the host's lane
  std::atomic<uint64_t> inflight_bytes_{0};

  // The committing thread's own.
  JournalWriter journal_{store_, id_};
  uint64_t round_ = 0;
  size_t crowd_ = 0;   // of the host's lanes in recent rounds; halves with each round
  bool full_ = false;  // since there was no room, none that leaves the whole reserve was written
  Thread thread_;
};

}  // namespace chronik_log_wal
