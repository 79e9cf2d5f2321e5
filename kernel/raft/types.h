// SPDX-License-Identifier: Apache-2.0
// What the Raft core sees of entries, terms and peers. Entry bodies never enter the core: it knows where an entry
// stands, how large it is and how many Kafka offsets it spans; its driver keeps the bytes.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/base/ids.h"

namespace chronik::raft {

// What an entry holds. Stored on disk and sent to peers: values never change.
enum class EntryKind : uint32_t {
  kNoop = 1,           // a new leader's first entry; commits what earlier terms left behind
  kConfiguration = 2,  // voters and learners: configuration.h
  kData = 3,           // one Kafka record batch; offset_count = the offsets it spans
  kCommand = 4,        // one command of a state machine above (metadata)
  kLogStart = 5,       // a new log start offset: retention and DeleteRecords are replicated decisions
  kArchive = 6,        // a change of the partition's archive (archive/manifest.h); from cluster version 2 on
  kShare = 7,          // the progress of a share group (progress_table.h); from cluster version 3 on
  kLink = 8,           // the state of a copy from another cluster (copy_state.h); likewise
  kGap = 9,      // in the place of committed entries that compaction has removed (log/gap.h); from cluster version 4 on
  kFreeze = 10,  // the partition takes no records while its topic is deleted (freeze.h); from cluster version 5 on
  kLoss = 11,    // the log may have become shorter just before (loss.h); from cluster version 6 on
};

// Whether clients cause entries of this kind at their own rate, although these have no offsets. Such an entry is
// treated like a record batch: it needs free disk space, and a client waits for it.
constexpr bool IsClientState(EntryKind kind) { return kind == EntryKind::kShare; }

struct EntryId {
  LogIndex index;
  Term term;
  friend auto operator<=>(const EntryId&, const EntryId&) = default;
};

// Invariant along a log: index and term as Raft demands, and base_offset == previous.base_offset +
// previous.offset_count.
struct EntryMeta {
  LogIndex index;
  Term term;
  Offset base_offset;
  uint32_t offset_count = 0;  // 0 for all but kData and kGap
  uint32_t bytes = 0;         // payload
  EntryKind kind = EntryKind::kNoop;
  uint32_t skipped = 0;  // a gap also stands for so many entries before `index`, all of its term
  friend bool operator==(const EntryMeta&, const EntryMeta&) = default;

  EntryId id() const { return {index, term}; }
  Offset next_offset() const { return base_offset + offset_count; }
  bool is_gap() const { return kind == EntryKind::kGap; }
  LogIndex first_index() const { return index - skipped; }

  // These move the ends of a gap. The caller has to know the offset there, because the gap does not.
  void BeginAt(LogIndex first, Offset offset) {
    skipped = static_cast<uint32_t>(index - first);
    offset_count = static_cast<uint32_t>(next_offset() - offset);
    base_offset = offset;
  }
  void EndAt(LogIndex last, Offset next) {
    skipped = static_cast<uint32_t>(last - first_index());
    offset_count = static_cast<uint32_t>(next - base_offset);
    index = last;
  }
};

// One row of the term table, which doubles as Kafka's leader-epoch cache.
struct TermStart {
  Term term;
  LogIndex first_index;
  Offset first_offset;
  friend bool operator==(const TermStart&, const TermStart&) = default;
};

// Says that the end of the log may not be synced. A replica that finds it at its start may have lost entries that it
// has acknowledged. See deferred_sync.cc.
struct UnsyncedMark {
  NodeId witness;  // has every such entry that was committed; 0: any of the voters may be the one
  friend bool operator==(const UnsyncedMark&, const UnsyncedMark&) = default;
};

// Durable before any message that depends on it leaves. commit is a hint that may lag behind.
struct HardState {
  Term term;
  ReplicaId vote;
  LogIndex commit;
  std::optional<UnsyncedMark> unsynced = {};
  friend bool operator==(const HardState&, const HardState&) = default;
};

enum class Role : uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

struct SoftState {
  Role role = Role::kFollower;
  ReplicaId leader;  // 0: unknown
  Term term;
  friend bool operator==(const SoftState&, const SoftState&) = default;
};

}  // namespace chronik::raft
