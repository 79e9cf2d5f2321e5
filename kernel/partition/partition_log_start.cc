// SPDX-License-Identifier: Apache-2.0
// Where a partition's records begin: DeleteRecords, retention by age and by size, and cutting off what nobody may read
// any more.
#include <algorithm>
#include <utility>

#include "kernel/base/endian.h"
#include "kernel/base/log.h"
#include "kernel/partition/log_start.h"
#include "kernel/partition/partition.h"

namespace chronik::partition {
namespace {

constexpr uint8_t kVersion = 1;
constexpr uint8_t kVersionWithManifest = 2;
constexpr size_t kEncodedBytes = 1 + sizeof(int64_t);

}  // namespace

Bytes EncodeLogStart(Offset offset) {
  uint8_t* out = nullptr;
  Bytes body = Bytes::Allocate(kEncodedBytes, &out);
  out[0] = kVersion;
  StoreLittle(out + 1, offset.value);
  return body;
}

Result<Offset> DecodeLogStart(ByteView body) {
  if (body.empty()) return Error{ErrorCode::kCorrupt, "an empty log start"};
  if (body[0] != kVersion)
    return Error{ErrorCode::kUnsupportedVersion, "log start of version " + std::to_string(body[0])};
  if (body.size() != kEncodedBytes) return Error{ErrorCode::kCorrupt, "a log start of the wrong size"};
  const Offset offset(LoadLittle<int64_t>(body.data() + 1));
  if (offset < Offset(0)) return Error{ErrorCode::kCorrupt, "a negative log start"};
  return offset;
}

Bytes EncodePartitionState(Offset log_start, const archive::Manifest& manifest, const Bytes& producers) {
  WireWriter out;
  out.Put(manifest.version > 0 ? kVersionWithManifest : kVersion);
  out.Put(log_start);
  if (manifest.version > 0) out.Put(archive::EncodeManifest(manifest).text());
  out.PutRaw(producers);
  return Bytes::Copy(out.bytes());
}

Result<PartitionState> DecodePartitionState(ByteView state) {
  if (state.empty() || state[0] != kVersionWithManifest) {
    auto log_start = DecodeLogStart(state.subspan(0, std::min(kEncodedBytes, state.size())));
    if (!log_start.ok()) return log_start.error();
    return PartitionState{*log_start, state.subspan(kEncodedBytes)};
  }
  WireReader in(state.subspan(1));
  const auto log_start = in.TakeId<Offset>();
  auto manifest = archive::DecodeManifest(in.TakeRaw(in.Take<uint32_t>()));
  if (!manifest.ok()) return manifest.error();
  if (log_start < Offset(0)) return Error{ErrorCode::kCorrupt, "a negative log start"};
  return PartitionState{log_start, in.TakeRaw(in.left()), *std::move(manifest)};
}

Offset Partition::log_start_offset() const { return std::max(log_start_, archive_.first_offset()); }

void Partition::DeleteRecords(Offset before, Callback<model::DeleteRecordsOutcome> done) {
  if (const Status writable = replica_.writable(); !writable.ok())
    return done({writable.error().code == ErrorCode::kNotLeader ? WhyNotServing() : writable.error(), Offset(-1)});
  const Offset end = replica_.high_watermark();
  if (before == model::kAllRecords) before = end;
  if (before < Offset(0) || before > end) {
    return done({Error{ErrorCode::kOffsetOutOfRange, "offset " + std::to_string(before.value) +
                                                         " is not between 0 and the high watermark " +
                                                         std::to_string(end.value)},
                 Offset(-1)});
  }
  before = std::min(before, last_stable_offset());  // an open transaction stays whole (decision 29)
  if (before <= log_start_offset()) return done({std::nullopt, log_start_offset()});
  MoveLogStart(before, [this, done = std::move(done)](Status status) mutable {
    done({status.ok() ? std::nullopt : std::optional<Error>(status.error()),
          status.ok() ? log_start_offset() : Offset(-1)});
  });
}

void Partition::MoveLogStart(Offset to, log::DoneCallback done) {
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kLogStart;
  proposal.body = EncodeLogStart(to);
  auto shared = std::make_shared<log::DoneCallback>(std::move(done));
  const auto proposed = replica_.Propose(std::move(proposal), replica::WaitFor::kCommitted,
                                         [shared](Status status) { (*shared)(std::move(status)); });
  if (!proposed.ok()) (*shared)(proposed.error());
}

void Partition::ApplyLogStart(const log::Entry& entry) {
  const auto offset = DecodeLogStart(entry.body);
  // It was committed before its entry was proposed.
  CHRONIK_CHECK(offset.ok() && *offset <= entry.meta.base_offset)
      << "entry " << entry.meta.index << " of group " << ref_.group << " is no log start of this log";
  log_start_ = std::max(log_start_, *offset);
  producers_.TrimTransactions(log_start_);
  CutOff();
}

// --- retention

void Partition::Retain() {
  producers_.Expire(executor_.WallNow(), producer_share_.pool().expiration);
  metrics_.OnProducersForgotten(producer_share_.Enforce(producers_));
  CutOff();
  CutOffArchived();
  archive_.Wake();
  if (retaining_ || !replica_.is_ready() || replica_.closing()) return;
  retaining_ = true;
  if (settings_.retention_ms < 0) return RetainBySize(log_start_offset());
  RetainByAge((executor_.WallNow().time_since_epoch() - std::chrono::milliseconds(settings_.retention_ms)).count());
}

// The archive is looked at last, because local retention may move records there during the search.
void Partition::RetainByAge(int64_t oldest) {
  // It finds nothing among what there is now: what comes meanwhile is not old.
  const Offset end = replica_.high_watermark();
  replica_.FindEntry(log::ReadBy::kTimestamp, std::max<int64_t>(oldest, 0), [this, end, oldest](auto entry) {
    if (!entry.ok()) return RetainBySize(log_start_offset());  // damaged, and in the way until it is dropped
    for (const archive::Chunk& chunk : archive_.RemoteChunks(log_start_offset())) {
      if (chunk.max_timestamp >= oldest) return RetainBySize(chunk.base_offset);
    }
    RetainBySize(entry->has_value() ? (*entry)->meta.base_offset : end);
  });
}

// Kafka keeps at least so much: the oldest entries go while what is left is no less.
void Partition::RetainBySize(Offset start) {
  start = std::max(start, log_start_offset());
  if (settings_.retention_bytes < 0 || replica_.closing()) return RetainFrom(start);
  if (const auto remote = archive_.RemoteChunks(start); !remote.empty()) {
    const auto bytes = static_cast<uint64_t>(settings_.retention_bytes);
    start = std::max(start, archive::RetainedStart(remote, local_log(), bytes));
  }
  DropOldest(replica_.first_index(), 0, start);
}

// `dropped`: bytes before `next`. The log may shrink meanwhile, as it is compacted: its size is asked for each time.
void Partition::DropOldest(LogIndex next, uint64_t dropped, Offset start) {
  constexpr uint64_t kBytesAtATime = 1 << 20;
  const uint64_t kept = dropped + static_cast<uint64_t>(settings_.retention_bytes);
  if (next > replica_.applied().index || replica_.closing() || replica_.log_bytes() <= kept) return RetainFrom(start);
  replica_.ReadEntries(next, kBytesAtATime, [=, this](const auto& entries) {
    // Unlimited since the walk began: nothing goes, and the next look begins anew.
    if (settings_.retention_bytes < 0) return RetainFrom(log_start_offset());
    if (!entries.ok() && entries.error().code == ErrorCode::kCorrupt) return DropDamaged(next, start);
    if (!entries.ok() || entries->empty()) return RetainFrom(start);
    const uint64_t all = replica_.log_bytes();
    uint64_t size = 0;
    Offset before = start;
    for (const log::Entry& entry : *entries) {
      size += entry.body.size();
      if (kept + size > all) return RetainFrom(std::max(before, entry.meta.base_offset));
      before = std::max(before, entry.meta.next_offset());
    }
    DropOldest(entries->back().meta.index + 1, dropped + size, before);
  });
}

// Nobody knows the size of one that is damaged: it goes, and what follows is for the next look.
void Partition::DropDamaged(LogIndex damaged, Offset start) {
  if (damaged >= replica_.applied().index || replica_.closing()) return RetainFrom(start);
  replica_.FindEntry(log::ReadBy::kIndex, static_cast<int64_t>(damaged.value) + 1, [=, this](auto entry) {
    if (!entry.ok() && entry.error().code == ErrorCode::kCorrupt) return DropDamaged(damaged + 1, start);
    RetainFrom(entry.ok() && entry->has_value() ? std::max(start, (*entry)->meta.base_offset) : start);
  });
}

void Partition::RetainFrom(Offset start) {
  retaining_ = false;
  start = std::min(start, last_stable_offset());
  if (start <= log_start_offset() || !replica_.is_ready() || replica_.closing()) return;
  CHRONIK_LOG(kInfo) << "'" << topic_ << "' partition " << ref_.partition << ": records before offset " << start
                     << " are older or more than is to be retained";
  MoveLogStart(start, [](Status) {});  // if it comes to nothing, the next look finds the same
}

// --- the log follows

// The entry that holds the log start offset becomes the first one; a leader waits for followers that are in sync and
// about to get what goes: it is tried again at every look and at every retention check. Others get a snapshot.
void Partition::CutOff() {
  if (cutting_off_ || replica_.closing() || !NeedsCutOff()) return;
  cutting_off_ = true;
  if (log_start_ >= replica_.high_watermark()) return CutOffBefore(replica_.applied().index + 1, log_start_);
  replica_.FindEntry(log::ReadBy::kOffset, log_start_.value, [this, start = log_start_](auto entry) {
    if (entry.ok() && entry->has_value() && !replica_.closing()) return CutOffBefore((*entry)->meta.index, start);
    cutting_off_ = false;
  });
}

void Partition::CutOffBefore(LogIndex first, Offset start) {
  LogIndex needed = first;
  if (replica_.is_ready()) {
    const std::vector<ReplicaId>& in_sync = in_sync_.followers();
    for (const raft::PeerStatus& peer : replica_.raft()->peers()) {
      if (std::binary_search(in_sync.begin(), in_sync.end(), peer.peer) || in_sync_.Awaits(peer.peer))
        needed = std::min(needed, peer.match + 1);
    }
  }
  if (needed <= replica_.first_index()) {
    cutting_off_ = false;
    if (first <= replica_.first_index()) cut_off_ = start;
    return;
  }
  replica_.TruncatePrefix(needed, [this, start, all = needed == first](const Status& status) {
    cutting_off_ = false;
    if (status.ok() && all) cut_off_ = start;
  });
}

}  // namespace chronik::partition
