// SPDX-License-Identifier: Apache-2.0
// The kernel's typed view of a log store plugin: chr_log_store turned into C++ calls, and its completions, which arrive
// on the plugin's threads, turned into tasks on the shard that submitted. Lane n of the store is shard n.
//
// Threads: Start, OpenGroup, CloseGroup, DestroyGroup, ListGroups and Checkpoint block; one control thread calls them.
// The rest belongs to the shard thread of the group's lane.
#pragma once

#include <chronik/log_store.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/base/result.h"
#include "kernel/log/entry.h"
#include "kernel/log/lane_progress.h"

namespace chronik::log {

// A group as the store knows it. Owned by the store; passed around as a handle.
using GroupHandle = chr_log_group*;

struct Bounds {
  raft::EntryId previous;  // the entry before the first one
  LogIndex first_index;
  LogIndex last_index;  // first_index - 1 if empty
  Term last_term;
  Offset first_offset;
  Offset next_offset;
  raft::HardState hard_state;
  uint64_t bytes = 0;  // of bodies, about
};

struct OpenedGroup {
  GroupHandle handle = nullptr;
  Bounds bounds;
  std::vector<raft::TermStart> terms;
  Bytes checkpoint;                           // empty: none
  std::optional<Error> checkpoint_damage;     // there is one, and it cannot be read
  LogIndex first_damaged = {};                // entries from here on may fail when they are read; 0: none is known to
  std::optional<raft::EntryId> dropped = {};  // see raft::Doubt
  bool kept_deferred = false;                 // no crash has lost an append whose sync was deferred (LS-47)
};

// What to make durable as one unit. Completed with the store's verdict.
struct Append {
  std::optional<raft::HardState> hard_state;
  std::vector<Entry> entries;
  bool follower = false;     // CHR_LOG_HINT_FOLLOWER
  bool defers_sync = false;  // CHR_LOG_DEFER_SYNC; only if LogStore::can_defer_syncs
};

enum class ReadBy : uint32_t {
  kIndex = CHR_LOG_BY_INDEX,
  kOffset = CHR_LOG_BY_OFFSET,
  kTimestamp = CHR_LOG_BY_TIMESTAMP,
  kMaxTimestamp = CHR_LOG_BY_MAX_TIMESTAMP,
};

struct ReadRequest {
  ReadBy by = ReadBy::kIndex;
  int64_t key = 0;
  LogIndex end_index;  // exclusive
  uint64_t max_bytes = 1 << 20;
  uint32_t max_entries = 0;  // 0: no limit
  // Entries of at least this size may come as one, with their bodies back to back (LS-45). 0: none does.
  uint32_t join_bytes_min = 0;
};

using DoneCallback = UniqueFunction<void(Status)>;
using ReadCallback = UniqueFunction<void(Result<std::vector<Entry>>)>;

// Says in our terms what a status of the ABI means.
Error FromAbi(chr_status status, std::string message);

class LogStore {
 public:
  // `executors[n]` runs lane n; they outlive the store.
  LogStore(std::vector<Executor*> executors);
  ~LogStore();
  LogStore(const LogStore&) = delete;
  LogStore& operator=(const LogStore&) = delete;

  // The sink to start the plugin instance with; lives as long as this object.
  const chr_log_sink* sink() const { return &sink_; }
  // The created (not yet started) instance. Reads its capabilities.
  Status Attach(const chr_log_store& table, void* self);
  const chr_log_caps& caps() const { return caps_; }
  bool durable() const { return (caps_.flags & CHR_LOG_CAP_DURABLE) != 0; }
  // Whether Rewrite and RewritableEnd can be called.
  bool can_rewrite() const { return (caps_.flags & CHR_LOG_CAP_REWRITE) != 0; }
  // Whether Rewrite takes gaps, and is durable. Submit takes them in any case; see gap.h.
  bool has_gaps() const { return can_rewrite() && (caps_.flags & CHR_LOG_CAP_GAPS) != 0; }
  bool can_defer_syncs() const { return (caps_.flags & CHR_LOG_CAP_DEFER) != 0; }
  chr_log_stats stats() const;
  // How many appends were submitted so far, without probes. Any thread.
  uint64_t appends() const;
  LaneProgress ProgressOf(ShardId lane) const;
  // Likewise, and begins a new period for LaneProgress::fastest_write.
  LaneProgress TakeProgressOf(ShardId lane);

  static constexpr uint32_t kOldestClusterVersion = 5;  // until SetClusterVersion is called
  // Lets the store write the formats of this cluster version, which must be durable on this node. Control thread.
  void SetClusterVersion(uint32_t version);
  uint32_t cluster_version() const { return cluster_version_.load(); }  // any thread

  Result<std::vector<GroupId>> ListGroups();
  Result<OpenedGroup> OpenGroup(GroupId id, ShardId lane, bool create);
  void CloseGroup(GroupHandle group);
  Status DestroyGroup(GroupId id);
  // Without waiting: many at once share a commit of the store. `done` runs inside the call or on a thread of the store.
  void DestroyGroup(GroupId id, DoneCallback done);

  // What is durable now, for a replica that starts over after a refused append. Without the checkpoint. Lane's thread.
  Result<OpenedGroup> Reload(GroupHandle group);

  // See chr_log_store. Lane's thread.
  void SetPolicy(GroupHandle group, const chr_log_policy& policy);
  void ForgetDropped(GroupHandle group);
  uint64_t DiskBytes(GroupHandle group);
  uint64_t PayloadBytes(GroupHandle group);

  // How many of these entries one Submit may have; fewer than all only if gaps have to be expanded.
  size_t CountToSubmit(std::span<const Entry> entries) const;
  // In submission order per group; a full store is waited for, in memory bounded by what replicas have in flight.
  void Submit(ShardId lane, GroupHandle group, Append append, DoneCallback done);
  // Drops all entries; the log goes on behind `last`, whose next entry has base offset `next_offset`. Then makes the
  // hard state durable: after a crash in between the log is empty behind `last` and the old hard state stands.
  void Reset(ShardId lane, GroupHandle group, raft::EntryId last, Offset next_offset, raft::HardState hard_state,
             DoneCallback done);
  // If `first` lies inside a gap, the log begins with that gap.
  void TruncatePrefix(ShardId lane, GroupHandle group, LogIndex first, DoneCallback done);
  void Checkpoint(ShardId lane, GroupHandle group, Bytes blob, DoneCallback done);
  // Whether the store takes entries of clients now: writes the hard state that is there once more. What is submitted
  // for the group meanwhile waits, as a refusal would cancel it. kOverloaded, inside the call: it has operations in
  // flight.
  void Probe(ShardId lane, GroupHandle group, DoneCallback done);
  // Durable entries only. The callback never runs inside the call.
  void Read(ShardId lane, GroupHandle group, const ReadRequest& request, ReadCallback done);
  // The first entry that cannot be rewritten now.
  Result<LogIndex> RewritableEnd(GroupHandle group) const;
  // Gives committed entries, ascending, other bodies and max_timestamps: chr_log_store.rewrite. One at a time for a
  // group. The callback never runs inside the call.
  void Rewrite(ShardId lane, GroupHandle group, std::vector<Entry> entries, DoneCallback done);

  // Fails all that the lane waits for, and every later operation, so that the replicas of a hung store can close. The
  // plugin may still be at work on their groups, which therefore must not be closed.
  void Abandon(ShardId lane, const Error& why);

 private:
  struct PendingOp;
  struct Lane;

  chr_status ReadTerms(GroupHandle group, std::vector<raft::TermStart>* out);
  Lane& lane(ShardId id) { return *lanes_[id.value]; }
  void Enqueue(ShardId lane, std::unique_ptr<PendingOp> op);
  void EnqueueTruncation(ShardId lane, GroupHandle group, LogIndex first, DoneCallback done);
  void Flush(Lane& lane);
  bool SubmitHead(Lane& lane);
  void Complete(Lane& lane, const std::vector<chr_log_cqe>& cqes, const std::string& message);

  static void OnComplete(void* ctx, uint32_t lane, const chr_log_cqe* cqes, size_t count, chr_str message) noexcept;
  static void OnWritable(void* ctx, uint32_t lane) noexcept;
  static void OnRead(void* ctx, uint32_t lane, uint64_t tag, chr_status status, chr_log_slice slice,
                     chr_str message) noexcept;

  chr_log_store table_{};
  void* self_ = nullptr;
  chr_log_caps caps_{};
  std::atomic<uint32_t> cluster_version_{kOldestClusterVersion};
  chr_log_sink sink_{};
  std::vector<std::unique_ptr<Lane>> lanes_;
};

}  // namespace chronik::log
