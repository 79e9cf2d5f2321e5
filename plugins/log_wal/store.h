// SPDX-License-Identifier: Apache-2.0
// The store: groups, lanes with their journals, and the flusher, which moves what the journals hold into segments so
// that journal files can be used again. Reader's order: FORMAT.md, format.h, lane.h, group.h, segment.h, this file.
#pragma once

#include <chronik/log_store.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "plugins/log_wal/ballast.h"
#include "plugins/log_wal/blocking_tasks.h"
#include "plugins/log_wal/dropped_commits.h"
#include "plugins/log_wal/eraser.h"
#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/flush_mark.h"
#include "plugins/log_wal/group.h"
#include "plugins/log_wal/host_view.h"
#include "plugins/log_wal/journal_file.h"
#include "plugins/log_wal/journal_pool.h"
#include "plugins/log_wal/lane_table.h"
#include "plugins/log_wal/read_cache.h"
#include "plugins/log_wal/receipts.h"
#include "plugins/log_wal/sync_threads.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

inline constexpr uint64_t kTailLimitFactor = 4;

// Whether large appends go through the page cache. kAuto: on leaders, and on followers that have consumers that lag.
enum class BulkIo : uint8_t { kAuto, kDirect, kCached };

struct Options {
  std::string directory;
  uint32_t journals = kLanesMax;  // see LaneTable
  uint64_t journal_file_bytes = 64ull << 20;
  // A journal that has taken this much is emptied at a stop, and when it has been idle for so long: see Lane::Settle.
  uint64_t settle_bytes = 16ull << 20;
  uint64_t settle_ns = 3'000'000'000;
  // Frames from this size on get new space without zeros written to it first (decision 22).
  uint64_t bulk_frame_bytes = 64ull << 10;
  // A group that appends this much in one round bypasses the journal (decision 52).
  uint64_t bulk_bytes = 256ull << 10;
  BulkIo bulk_io = BulkIo::kAuto;
  uint64_t segment_bytes = 128ull << 20;
  uint64_t inflight_bytes_max = 64ull << 20;                      // per lane
  uint64_t tail_bytes_max = 32ull << 20;                          // entries kept in memory until the flusher takes them
  uint64_t tail_bytes_limit = kTailLimitFactor * tail_bytes_max;  // beyond it records of clients wait for the flusher
  uint64_t recovery_bytes_max = UINT64_MAX;                       // of entries in memory at a start
  uint64_t read_ahead_bytes = 16ull << 20;                        // of all groups
  size_t unsynced_segments_open_max = 64;                         // see UnsyncedFiles
  size_t flush_threads = 4;                                       // while the flusher is behind
  size_t sync_threads = 32;                                       // at most
  bool sync_always = true;
  uint64_t sync_interval_ns = 0;
  uint64_t slow_sync_ns_max = 2'000'000'000;  // deferred appends wait for a background sync that takes longer
  uint64_t receipt_sync_ns = 100'000'000;     // a lane syncs its receipt when it has been idle for so long; 0: never
  uint64_t flush_retry_ns = 1'000'000'000;    // after a full disk
  uint64_t erase_delay_ns = 300'000'000'000;  // deleted payloads leave all files within it
  uint64_t erase_at_start_ns = 0;             // until the segments that a start has found are erased
  uint64_t headroom_bytes = 16ull << 20;      // see Store::LacksHeadroom
  uint64_t ballast_bytes = 0;                 // see Ballast
  uint64_t file_id_seed = 0;                  // 0: random
};

inline constexpr uint64_t kEntryBytesMax = 256ull << 20;
inline constexpr uint64_t kOperationBytesMax = 1ull << 30;
inline constexpr uint64_t kCheckpointBytesMax = 64ull << 20;
inline constexpr size_t kJournalFilesPendingMax = 4;  // per lane, full and waiting for the flusher

// Whether reading so many bytes of a journal at a start costs more than syncing the segments of its groups.
inline bool IsWorthSettling(const Options& options, uint64_t bytes, size_t groups) {
  return bytes >= options.settle_bytes && bytes / (options.settle_bytes / 64) >= groups;
}

struct CopyPlan;

struct Failure {
  chr_status status = CHR_OK;
  std::string message;
  int os_errno = 0;
  bool ok() const { return status >= 0; }
};

class Store {
 public:
  Store(HostView host, std::unique_ptr<FileSystem> fs, Options options);
  ~Store();

  Failure Start(const chr_log_sink* sink);
  void Stop();

  void ListGroups(std::vector<uint64_t>* ids);
  Failure OpenGroup(uint64_t id, uint32_t lane, bool create, chr_log_group** out, chr_log_bounds* bounds);
  void CloseGroup(chr_log_group* group);
  // CHR_PENDING: `done` comes later.
  Failure DestroyGroup(uint64_t id, chr_done done);
  chr_status Submit(uint32_t lane, const chr_log_op* ops, size_t count, size_t* accepted);
  chr_status Read(chr_log_group* group, const chr_log_read& what, chr_log_slice* out);
  uint64_t Rewritable(chr_log_group* group) const;
  chr_status Rewrite(chr_log_group* group, const chr_log_entry* entries, size_t count, chr_done done);
  Failure Checkpoint(chr_log_group* group, chr_buf* out);
  void Stats(chr_log_stats* out);
  static void SetPolicy(chr_log_group* handle, const chr_log_policy& policy);

  // For lanes and readers.
  const HostView& host() const { return host_; }
  FileSystem& fs() { return *fs_; }
  const Options& options() const { return options_; }
  const chr_log_sink& sink() const { return *sink_; }
  uint64_t NextOrder() { return next_order_.fetch_add(1); }
  // Births, incarnations and residences of groups.
  uint64_t NextNumber() { return next_number_.fetch_add(1); }
  uint64_t NextFileId();
  uint64_t run() const { return run_; }
  std::string journal_directory() const { return options_.directory + "/journal"; }
  std::string groups_directory() const { return options_.directory + "/groups"; }
  std::string group_directory(uint64_t id, uint64_t birth) const;
  bool fatal() const { return fatal_.load(std::memory_order_acquire); }
  void SetFatal(const std::string& why);
  // Of every group that exists and lives there, by id.
  std::map<uint64_t, GroupState> StatesOfLane(uint32_t lane);
  Ballast& ballast() { return ballast_; }
  JournalPool& pool() { return pool_; }
  ReadCache& read_cache() { return read_cache_; }
  void ExpireReadsLater();
  FlushMark& mark() { return mark_; }
  Receipts& receipts() { return receipts_; }
  DroppedCommits& dropped_commits() { return dropped_commits_; }
  DroppedCommits& lost_deferred() { return lost_deferred_; }
  void ForgetDropped(uint64_t group);
  SyncThreads& sync_threads() { return sync_threads_; }
  // Work that may block, on a thread of the host; Stop waits for it. False: it was not taken.
  bool PostBlocking(std::function<void()> work);
  void RetireJournalFile(JournalFile file);  // full, or found at start: back once its entries are in segments
  // Waits until the lane may retire one more file. An errno: the flusher cannot write.
  int AwaitFlusher(uint32_t lane);
  bool TailsAreFull() const { return tail_bytes_.load() > TailBytesLimit() + recovered_tail_bytes_.load(); }
  // Waits until they are not, or the flusher cannot write: then the journal's files are the bound.
  void AwaitRoomInTails();
  uint64_t memory_waits() const { return memory_waits_.load(); }
  void AddTailBytes(int64_t bytes);
  int64_t tail_bytes() const { return tail_bytes_.load(); }
  void NoteSync(uint64_t ns);
  void NoteCompleted(uint64_t operations);
  // Locks the group, and says where in a segment the operation cuts it in two.
  std::unique_lock<Mutex> LockToApply(Group& group, const Record& record, Cut* cut);
  void Destroyed(const GroupPtr& group);
  void RemoveSoon(uint64_t group);      // the files that a drop made superfluous
  void MakeRoomToStart(uint32_t lane);  // on a full disk
  Eraser& eraser() { return eraser_; }
  // True if writing so much would leave too little for deletions: the ballast is not whole, or the disk is nearly full
  // and copies on write, so that even an overwrite needs space.
  bool LacksHeadroom(uint64_t bytes);
  Counters& counters() { return counters_; }

 private:
  friend class BulkWriter;
  friend class Eraser;
  friend class Lane;
  friend class Recovery;

  GroupPtr Find(uint64_t id);
  GroupPtr FindOrAdd(uint64_t id);
  Failure MoveGroup(const GroupPtr& group, Lane& to, uint32_t lane_id);
  void MergeLanes();
  Record ArrivalOn(Group& group, uint32_t lane, Group::Leave* leave);
  Failure RecordLeave(const GroupPtr& group);
  static chr_status CommitAndWait(Lane& lane, const GroupPtr& group, Record record, bool seals = false);
  void RunFlusher();
  void EmptyJournals();
  void ExpireReads();
  int64_t TailBytesMax() const { return static_cast<int64_t>(options_.tail_bytes_max); }
  int64_t HurriedTailBytes() const { return TailBytesMax() + TailBytesMax() / 2; }
  int64_t TailBytesLimit() const { return static_cast<int64_t>(options_.tail_bytes_limit); }
  bool ReleaseRetiredReserves();
  bool FlushDue() const;
  bool FlushHurried() const;
  bool FlushLags() const;
  int FlushEach(size_t count, const std::function<int(size_t)>& step);
  bool IsStopping();
  void RestAfterWork(uint64_t begun_ns);
  int FlushOnce();
  int RemoveDoomed(const std::vector<std::string>& doomed);
  int RemoveDropped();
  int FlushTails();
  int FlushFile(const JournalFile& file);
  int FlushForFile(const JournalFile& file, uint64_t id);
  int WriteTailSlowly(const GroupPtr& group);
  int FlushGroup(const GroupPtr& group);
  // With the group's mutex held. SegmentToGrow takes the first entry that is in no segment; one without rows is new.
  uint64_t SegmentBytes(const Group& group) const;
  SegmentPtr NewSegment(const Group& group, uint64_t first_index, uint32_t generation) const;
  SegmentPtr SegmentToGrow(const Group& group, uint64_t next_index) const;
  struct TailPiece;
  bool TakeTail(Group& group, TailPiece* out) const;
  int WriteTail(const GroupPtr& group, bool* again);
  int WriteCheckpoint(const GroupPtr& group);
  int SyncSegments(const GroupPtr& group, const Segment* except = nullptr);
  int SyncDirectories(const Group& group);
  int RemoveDeadFiles(const GroupPtr& group);
  int RemoveSegment(const std::string& path);
  int RewriteEntries(const GroupPtr& group, std::vector<Entry>& entries);
  int SyncDeferred(Group& group);
  int Seal(const GroupPtr& group, uint64_t through);
  int CloseSegments(const GroupPtr& group, uint64_t through, std::vector<SegmentPtr>* closed);
  int RewriteSegment(const GroupPtr& group, const SegmentPtr& old, int64_t next_offset,
                     const std::vector<Entry>& entries);
  void MergeSegments(const GroupPtr& group, uint64_t last_gap);
  int ReplaceByCopy(const GroupPtr& group, const CopyPlan& plan);
  int WriteCopy(Group& group, const CopyPlan& plan, SegmentPtr* out);
  int FinishCopy(const GroupPtr& group, const CopyPlan& plan, const SegmentPtr& copy, int error);
  void PackOne(const GroupPtr& group);
  int NameRewritten(const std::string& directory, const std::string& building, const std::string& path);
  bool PutInPlace(const GroupPtr& group, const std::vector<SegmentPtr>& old, const SegmentPtr& rewritten);
  int FlushFailed(int error, const std::string& what);

  const HostView host_;
  const std::unique_ptr<FileSystem> fs_;
  const Options options_;
  const chr_log_sink* sink_ = nullptr;
  Counters counters_;
  std::atomic<uint64_t> next_order_{1};
  std::atomic<uint64_t> next_number_{1};
  std::atomic<uint64_t> next_file_id_{1};
  bool copies_on_write_ = false;
  uint64_t run_ = 0;
  OnceFlag fatal_once_;
  std::atomic<bool> fatal_{false};
  std::atomic<uint64_t> completed_{0};
  struct Syncs {
    std::atomic<uint64_t> count{0};
    std::atomic<uint64_t> ns_total{0};
    std::atomic<uint64_t> ns_max{0};
  } syncs_;

  Mutex groups_mutex_;
  std::unordered_map<uint64_t, GroupPtr> groups_;

  Mutex handles_mutex_;
  std::unordered_map<chr_log_group*, std::unique_ptr<chr_log_group>> handles_;  // of open groups

  LaneTable lanes_{*this, options_.journals};

  UnsyncedFiles unsynced_files_{options_.unsynced_segments_open_max};
  Ballast ballast_{*fs_, options_.directory, options_.ballast_bytes};
  JournalPool pool_{*this};
  ReadCache read_cache_{options_.read_ahead_bytes};
  Eraser eraser_{*this};
  FlushMark mark_{*fs_, journal_directory()};
  Receipts receipts_{*fs_, options_.directory};
  DroppedCommits dropped_commits_{*fs_, options_.directory, "dropped"};
  DroppedCommits lost_deferred_{*fs_, options_.directory, "unsynced"};
  SyncThreads sync_threads_{options_.sync_threads};

  Mutex flush_mutex_;
  Condition flush_wake_;              // the flusher waits
  Condition room_made_;               // lanes wait
  std::vector<JournalFile> retired_;  // the front one may be with the flusher
  std::vector<std::string> doomed_;   // directories of destroyed groups
  std::set<uint64_t> dropped_;        // groups with files that a drop made superfluous
  int flush_error_ = 0;               // why the flusher could not write the last time it tried
  bool retries_ = false;              // at once, as a lane waits
  bool emptying_ = false;             // a stop waits for the flusher
  bool stopping_ = false;
  bool sleeps_ = false;                // the flusher waits with no reads to expire
  std::atomic<bool> shortage_{false};  // known, and logged
  std::atomic<int64_t> tail_bytes_{0};
  // Bytes replayed from the journal at startup. New records do not wait for them; 0 once the flusher has caught up.
  std::atomic<int64_t> recovered_tail_bytes_{0};
  std::atomic<uint64_t> memory_waits_{0};
  std::atomic<uint64_t> retirements_{0};  // of journal files, so far
  Thread flusher_;

  BlockingTasks blocking_tasks_;
};

}  // namespace chronik_log_wal
