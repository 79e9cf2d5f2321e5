// SPDX-License-Identifier: Apache-2.0
// Writes and syncs the frames of one lane, and replaces its journal file when that is full. For the lane's thread.
#pragma once

#include <chronik/log_store.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "plugins/log_wal/flush_mark.h"
#include "plugins/log_wal/journal_file.h"
#include "plugins/log_wal/sync_threads.h"

namespace chronik_log_wal {

class Store;

class JournalWriter {
 public:
  struct Outcome {
    chr_status status;
    std::string message;
  };

  JournalWriter(Store& store, uint32_t lane) : store_(store), lane_(lane) {}

  // Opens the first file, on a full disk with a smaller reserve.
  Outcome Start();
  const JournalFile& file() const { return file_; }

  // The room that clients' records must leave in a file.
  uint64_t ReserveBytes() const;
  // Whether WriteFrame is sure to stay in this file. Otherwise it may wait for the flusher.
  bool HasRoomFor(const FrameBuilder& frame, uint64_t reserve) const;
  // Leaves `reserve` bytes behind the frame. `cached`: the write must not wait for the disk.
  Outcome WriteFrame(FrameBuilder& frame, uint64_t reserve, bool cached);
  void NoteGroup(uint64_t id) { file_.groups.insert(id); }  // of a record that was written
  void NoteReferenced(uint64_t bytes) { file_.referenced_bytes += bytes; }

  // Goes on in a new file, which is small if `to_begin`.
  Outcome Rotate(uint64_t frame_bytes, uint64_t reserve, bool to_begin = false);
  // The same on a full disk, as far as the reserve allows.
  void RetireIntoReserve();
  // Whether a start would have much of the journal to read, since the last call of Settled. Any thread may ask.
  bool should_settle() const { return should_settle_.load(); }
  void Settled();

  // The next frame refers to unsynced payloads in this segment. They are synced together with the journal.
  void AddPayloadFile(const std::string& path, FilePtr file) { payload_files_.try_emplace(path, std::move(file)); }
  bool has_unsynced_payloads() const { return !payload_files_.empty() || background_sync_.tickets.size() > 1; }

  // A failed sync is fatal. Sync returns its errno.
  int Sync();
  bool IsSyncDue() const;  // by sync_interval
  uint64_t NsUntilNextSync() const;
  void SyncInBackground();
  bool unsynced() const { return unsynced_; }
  FlushMark::Frame durable() const;
  // Tells a later start that what was synced so far is not torn. The payloads of those frames must be durable too.
  void WriteReceipt();
  bool has_unsynced_receipt() const { return has_unsynced_receipt_; }
  void SyncReceiptInBackground();

 private:
  using Tickets = std::vector<SyncThreads::Ticket>;
  struct BackgroundSync {
    Tickets tickets;        // of the journal and of payload files; empty: there is no sync
    uint64_t sequence = 0;  // of the last frame that it covers
  };

  int MakeRoom(JournalFile* file, uint64_t position, uint64_t frame_bytes, uint64_t reserve);
  uint64_t NextFileBytes(size_t groups);
  void PrepareNextFile();
  void CollectStates(FrameBuilder* states, std::set<uint64_t>* groups);
  Outcome WriteFileStart(JournalFile* next, FrameBuilder& states, uint64_t start_bytes, uint64_t order);
  Tickets StartPayloadSyncs();
  int Await(const Tickets& tickets);
  bool LetsBackgroundSyncRun() const;
  int AwaitBackgroundSync();
  Outcome Failed(const std::string& what, int error);

  Store& store_;
  const uint32_t lane_;
  JournalFile file_;
  uint64_t position_ = 0;
  uint64_t written_bytes_ = 0;  // of frames, since the start
  uint64_t settled_bytes_ = 0;  // of those, before the last call of Settled
  std::atomic<bool> should_settle_{false};
  uint64_t file_sequence_ = 0;
  uint64_t frame_sequence_ = 1;
  uint64_t durable_sequence_ = 0;
  bool unsynced_ = false;
  uint64_t synced_at_ns_ = 0;
  uint64_t receipted_sequence_ = 0;
  bool has_unsynced_receipt_ = false;
  std::map<std::string, FilePtr> payload_files_;  // by path; the first descriptor sees every write-back error
  BackgroundSync background_sync_;
};

}  // namespace chronik_log_wal
