// SPDX-License-Identifier: Apache-2.0
#include "kernel/log/log_store.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <future>
#include <map>
#include <utility>

#include <ranges>
#include "kernel/base/log.h"
#include "kernel/log/gap.h"
#include "kernel/log/slice.h"

namespace chronik::log {
namespace {

std::string Text(chr_str text) { return text.size == 0 ? std::string() : std::string(text.data, text.size); }

chr_error NewError() {
  chr_error error{};
  error.struct_size = sizeof error;
  return error;
}

// Terms fit 32 bits. The upper half of the stored one holds the UnsyncedMark: this bit, and the witness below it.
constexpr uint64_t kUnsyncedBit = uint64_t{1} << 63;

chr_hard_state ToAbi(const raft::HardState& state) {
  const uint64_t mark = state.unsynced ? kUnsyncedBit | state.unsynced->witness.value << 32 : 0;
  return {state.term.value | mark, state.vote.value, state.commit.value};
}

raft::HardState FromAbi(const chr_hard_state& stored) {
  raft::HardState state{Term(stored.term), ReplicaId(stored.vote), LogIndex(stored.commit)};
  if ((stored.term & kUnsyncedBit) == 0) return state;
  state.term = Term(stored.term & UINT32_MAX);
  state.unsynced = raft::UnsyncedMark{NodeId((stored.term & ~kUnsyncedBit) >> 32)};
  return state;
}

Bounds FromAbi(const chr_log_bounds& b) {
  return Bounds{.previous = {LogIndex(b.first_index - 1), Term(b.prev_term)},
                .first_index = LogIndex(b.first_index),
                .last_index = LogIndex(b.last_index),
                .last_term = Term(b.last_term),
                .first_offset = Offset(b.first_offset),
                .next_offset = Offset(b.next_offset),
                .hard_state = FromAbi(b.hard_state),
                .bytes = b.bytes};
}

// A slice's reference, which goes back also if the task that has it is dropped.
struct ReleaseOwner {
  void operator()(chr_owner* owner) const { owner->release(owner); }
};
using SliceOwner = std::unique_ptr<chr_owner, ReleaseOwner>;

}  // namespace

// One operation from Submit until its completion; the ABI wants its bytes alive for that long.
struct LogStore::PendingOp {
  uint64_t number = 0;  // see LaneProgress
  Instant submitted;
  uint32_t opcode = CHR_LOG_APPEND;
  GroupHandle group = nullptr;
  Append append;
  LogIndex index;  // prefix truncation, reset
  Term term;       // reset
  Offset offset;   // reset
  Bytes blob;
  DoneCallback done;
  std::vector<std::unique_ptr<PendingOp>> refused = {};  // later ones of its group, which the store refused at once
  // Those that the store has, as a list.
  PendingOp* before = nullptr;
  PendingOp* after = nullptr;
};

struct LogStore::Lane {
  Lane(LogStore* owner, ShardId lane_id, Executor* lane_executor)
      : store(owner), id(lane_id), executor(lane_executor) {}
  // The plugin was stopped: what it completed last may have met an executor that no longer runs anything.
  ~Lane() {
    while (in_flight != nullptr) (void)Take(in_flight);
  }
  void CountAppend() { appends.store(appends.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed); }
  bool HasAnyOf(GroupHandle group) const {
    for (const PendingOp* op = in_flight; op != nullptr; op = op->after) {
      if (op->group == group) return true;
    }
    return std::any_of(queue.begin(), queue.end(), [group](const auto& op) { return op->group == group; });
  }
  void Lend(std::unique_ptr<PendingOp> op) {
    op->after = in_flight;
    if (in_flight != nullptr) in_flight->before = op.get();
    in_flight = op.release();
  }
  std::unique_ptr<PendingOp> Take(PendingOp* op) {
    (op->before != nullptr ? op->before->after : in_flight) = op->after;
    if (op->after != nullptr) op->after->before = op->before;
    return std::unique_ptr<PendingOp>(op);
  }

  LogStore* const store;
  const ShardId id;
  Executor* const executor;
  std::deque<std::unique_ptr<PendingOp>> queue;  // not yet accepted by the store
  PendingOp* in_flight = nullptr;                // accepted, not yet completed
  std::map<GroupHandle, std::vector<std::unique_ptr<PendingOp>>> behind_probes;
  bool busy = false;  // the store said CHR_E_BUSY; on_writable will tell
  bool flush_posted = false;
  LaneProgress progress;
  std::unordered_map<uint64_t, ReadCallback> reads;
  uint64_t next_read_tag = 1;
  std::vector<DoneCallback*> rewrites;
  std::optional<Error> abandoned;
  std::vector<chr_log_op> ops;  // reused by Flush
  std::vector<chr_log_entry> entries;
  std::vector<chr_buf> bufs;
  std::vector<chr_hard_state> hard_states;
  std::atomic<uint64_t> appends{0};  // only the lane's thread writes it
};

LogStore::LogStore(std::vector<Executor*> executors) {
  sink_ = chr_log_sink{.struct_size = sizeof(chr_log_sink),
                       .reserved = 0,
                       .ctx = this,
                       .on_complete = &OnComplete,
                       .on_writable = &OnWritable,
                       .on_read = &OnRead};
  for (size_t i = 0; i < executors.size(); ++i) {
    lanes_.push_back(std::make_unique<Lane>(this, ShardId(static_cast<uint32_t>(i)), executors[i]));
  }
}

LogStore::~LogStore() = default;

Status LogStore::Attach(const chr_log_store& table, void* self) {
  table_ = table;
  self_ = self;
  caps_.struct_size = sizeof caps_;
  if (const chr_status status = table_.caps(self_, &caps_); status < 0) return FromAbi(status, "capabilities");
  if (can_rewrite() && (table_.rewritable == nullptr || table_.rewrite == nullptr))
    return Error{ErrorCode::kPlugin, "the log store says that it can rewrite entries, but has no call for it"};
  if (caps_.max_lanes < lanes_.size()) {
    return Error{ErrorCode::kPlugin, "the log store serves " + std::to_string(caps_.max_lanes) +
                                         " lanes, this broker has " + std::to_string(lanes_.size()) +
                                         " shards: set broker.shards lower"};
  }
  return {};
}

void LogStore::SetClusterVersion(uint32_t version) {
  if (CHR_HAS(chr_log_store, &table_, set_cluster_version)) table_.set_cluster_version(self_, version);
  cluster_version_.store(version);
}

chr_log_stats LogStore::stats() const {
  chr_log_stats out{};
  out.struct_size = sizeof out;
  if (table_.stats != nullptr) (void)table_.stats(self_, &out);
  return out;
}

Result<std::vector<GroupId>> LogStore::ListGroups() {
  std::vector<GroupId> groups;
  chr_error error = NewError();
  const auto each = [](void* ctx, uint64_t id) noexcept {
    static_cast<std::vector<GroupId>*>(ctx)->push_back(GroupId(id));
  };
  const chr_status status = table_.list_groups(self_, each, &groups, &error);
  if (status < 0) return FromAbi(status, error.message);
  return groups;
}

Result<OpenedGroup> LogStore::OpenGroup(GroupId id, ShardId lane_id, bool create) {
  chr_error error = NewError();
  chr_log_bounds bounds{};
  bounds.struct_size = sizeof bounds;
  OpenedGroup out;
  chr_status status = table_.open_group(self_, id.value, lane_id.value, create ? 1 : 0, &out.handle, &bounds, &error);
  if (status < 0) return FromAbi(status, error.message);
  out.first_damaged = LogIndex(bounds.fault_lo);
  out.bounds = FromAbi(bounds);
  if (raft::EntryId last; CHR_HAS(chr_log_store, &table_, dropped) &&
                          table_.dropped(self_, out.handle, &last.term.value, &last.index.value) == CHR_OK)
    out.dropped = last;
  out.kept_deferred = CHR_HAS(chr_log_store, &table_, kept_deferred) && table_.kept_deferred(self_, out.handle) == 1;

  status = ReadTerms(out.handle, &out.terms);
  if (status >= 0) {
    chr_buf blob{};
    status = table_.checkpoint(self_, out.handle, &blob, &error);
    if (status >= 0) out.checkpoint = Bytes::Adopt(blob);
    if (status == CHR_E_CORRUPT) out.checkpoint_damage = FromAbi(status, error.message);
    if (status == CHR_E_NOT_FOUND || status == CHR_E_CORRUPT) status = CHR_OK;
  }
  if (status < 0) {
    CloseGroup(out.handle);
    return FromAbi(status, error.message);
  }
  return out;
}

chr_status LogStore::ReadTerms(GroupHandle group, std::vector<raft::TermStart>* out) {
  size_t count = 0;
  std::vector<chr_log_term> terms(16);
  chr_status status = CHR_OK;
  for (;;) {
    status = table_.terms(self_, group, terms.data(), terms.size(), &count);
    if (status < 0) return status;
    if (count <= terms.size()) break;
    terms.resize(count);
  }
  for (size_t i = 0; i < count; ++i) {
    out->push_back({Term(terms[i].term), LogIndex(terms[i].first_index), Offset(terms[i].first_offset)});
  }
  return status;
}

Result<OpenedGroup> LogStore::Reload(GroupHandle group) {
  OpenedGroup out;
  out.handle = group;
  chr_log_bounds bounds{};
  bounds.struct_size = sizeof bounds;
  chr_status status = table_.bounds(self_, group, &bounds);
  if (status >= 0) status = ReadTerms(group, &out.terms);
  if (status < 0) return FromAbi(status, {});
  out.bounds = FromAbi(bounds);
  return out;
}

void LogStore::CloseGroup(GroupHandle group) { table_.close_group(self_, group); }

void LogStore::DestroyGroup(GroupId id, DoneCallback done) {
  auto waiting = std::make_unique<DoneCallback>(std::move(done));
  const chr_done tell{[](void* ctx, uint64_t, chr_status status, chr_str message) noexcept {
                        const std::unique_ptr<DoneCallback> told(static_cast<DoneCallback*>(ctx));
                        (*told)(status < 0 ? Status(FromAbi(status, Text(message))) : Status());
                      },
                      waiting.get(), 0};
  const chr_status status = table_.destroy_group(self_, id.value, tell);
  if (status == CHR_PENDING) {
    (void)waiting.release();  // it may be gone already
  } else {
    (*waiting)(status < 0 ? Status(FromAbi(status, {})) : Status());
  }
}

Status LogStore::DestroyGroup(GroupId id) {
  std::promise<Status> promise;
  auto future = promise.get_future();
  DestroyGroup(id, [&promise](Status status) { promise.set_value(std::move(status)); });
  return future.get();
}

uint64_t LogStore::appends() const {
  uint64_t sum = 0;
  for (const auto& one : lanes_) sum += one->appends.load(std::memory_order_relaxed);
  return sum;
}

LaneProgress LogStore::TakeProgressOf(ShardId lane_id) {
  LaneProgress progress = ProgressOf(lane_id);
  lane(lane_id).progress.fastest_write.reset();
  return progress;
}

LaneProgress LogStore::ProgressOf(ShardId lane_id) const {
  const Lane& l = *lanes_[lane_id.value];
  LaneProgress progress = l.progress;
  if (!l.queue.empty()) progress.oldest_write = l.queue.front()->number;
  for (const PendingOp* op = l.in_flight; op != nullptr; op = op->after) progress.oldest_write = op->number;
  if (!l.reads.empty()) progress.oldest_read = std::ranges::min(std::views::keys(l.reads));
  return progress;
}

void LogStore::Submit(ShardId lane_id, GroupHandle group, Append append, DoneCallback done) {
  lane(lane_id).CountAppend();
  auto op = std::make_unique<PendingOp>();
  op->group = group;
  if (!has_gaps()) ExpandGaps(append.entries);
  op->append = std::move(append);
  op->done = std::move(done);
  Enqueue(lane_id, std::move(op));
}

void LogStore::Reset(ShardId lane_id, GroupHandle group, raft::EntryId last, Offset next_offset,
                     raft::HardState hard_state, DoneCallback done) {
  auto op = std::make_unique<PendingOp>();
  op->opcode = CHR_LOG_RESET;
  op->group = group;
  op->index = last.index + 1;
  op->term = last.term;
  op->offset = next_offset;
  auto outcome = std::make_shared<Status>();  // if this fails, the next one is merely cancelled
  op->done = [outcome](Status status) { *outcome = std::move(status); };
  Enqueue(lane_id, std::move(op));
  Submit(lane_id, group, Append{hard_state, {}}, [outcome, done = std::move(done)](Status status) mutable {
    done(outcome->ok() ? std::move(status) : std::move(*outcome));
  });
}

void LogStore::SetPolicy(GroupHandle group, const chr_log_policy& policy) {
  if (CHR_HAS(chr_log_store, &table_, set_policy)) table_.set_policy(self_, group, &policy);
}

void LogStore::ForgetDropped(GroupHandle group) {
  if (CHR_HAS(chr_log_store, &table_, forget_dropped)) table_.forget_dropped(self_, group);
}

uint64_t LogStore::DiskBytes(GroupHandle group) {
  uint64_t bytes = 0;
  const bool known = CHR_HAS(chr_log_store, &table_, disk_bytes) && table_.disk_bytes(self_, group, &bytes) >= 0;
  return known ? bytes : PayloadBytes(group);
}

uint64_t LogStore::PayloadBytes(GroupHandle group) {
  chr_log_bounds bounds{};
  bounds.struct_size = sizeof bounds;
  return table_.bounds(self_, group, &bounds) >= 0 ? bounds.bytes : 0;
}

size_t LogStore::CountToSubmit(std::span<const Entry> entries) const {
  uint64_t fillers = 0;
  for (size_t i = 0; i < entries.size() && !has_gaps(); ++i) {
    fillers += entries[i].meta.skipped;
    if (i > 0 && fillers > kGapSpanMax) return i;
  }
  return entries.size();
}

// A log must not begin between two fillers, because their offsets are made up.
void LogStore::TruncatePrefix(ShardId lane_id, GroupHandle group, LogIndex first, DoneCallback done) {
  if (has_gaps() || first <= LogIndex(1)) return EnqueueTruncation(lane_id, group, first, std::move(done));
  Read(lane_id, group, {.key = static_cast<int64_t>(first.value - 1), .end_index = first, .max_entries = 1},
       [=, this, done = std::move(done)](const Result<std::vector<Entry>>& before) mutable {
         const bool in_gap = before.ok() && !before->empty() && before->front().meta.index >= first;
         EnqueueTruncation(lane_id, group, in_gap ? before->front().meta.first_index() : first, std::move(done));
       });
}

void LogStore::EnqueueTruncation(ShardId lane_id, GroupHandle group, LogIndex first, DoneCallback done) {
  auto op = std::make_unique<PendingOp>();
  op->opcode = CHR_LOG_TRUNCATE_PREFIX;
  op->group = group;
  op->index = first;
  op->done = std::move(done);
  Enqueue(lane_id, std::move(op));
}

void LogStore::Checkpoint(ShardId lane_id, GroupHandle group, Bytes blob, DoneCallback done) {
  auto op = std::make_unique<PendingOp>();
  op->opcode = CHR_LOG_CHECKPOINT;
  op->group = group;
  op->blob = std::move(blob);
  op->done = std::move(done);
  Enqueue(lane_id, std::move(op));
}

void LogStore::Probe(ShardId lane_id, GroupHandle group, DoneCallback done) {
  Lane& l = lane(lane_id);
  if (l.HasAnyOf(group)) return done(Error{ErrorCode::kOverloaded, "operations of the group are in flight"});
  const auto durable = Reload(group);
  if (!durable.ok()) return done(durable.error());
  auto probe = std::make_unique<PendingOp>();
  probe->group = group;
  probe->append.hard_state = durable->bounds.hard_state;
  probe->done = [&l, group, done = std::move(done)](Status status) mutable {
    const auto behind = l.behind_probes.extract(group);
    for (auto& op : behind.mapped()) l.queue.push_back(std::move(op));
    done(std::move(status));
  };
  Enqueue(lane_id, std::move(probe));
  l.behind_probes[group];
}

// Operations of one turn of the event loop go to the store together: one lock and one wake-up for all groups.
void LogStore::Enqueue(ShardId lane_id, std::unique_ptr<PendingOp> op) {
  Lane& l = lane(lane_id);
  if (l.abandoned) return l.executor->Post([&l, op = std::move(op)] { op->done(*l.abandoned); });
  op->number = ++l.progress.submitted;
  if (const auto probed = l.behind_probes.find(op->group); probed != l.behind_probes.end())
    return probed->second.push_back(std::move(op));
  l.queue.push_back(std::move(op));
  if (l.flush_posted || l.busy) return;
  l.flush_posted = true;
  l.executor->Post([this, &l] {
    l.flush_posted = false;
    Flush(l);
  });
}

void LogStore::Flush(Lane& l) {
  while (!l.busy && !l.queue.empty()) {
    if (!SubmitHead(l)) return;
  }
}

// Submits up to 256 queued operations in one call. False: the store takes no more for now.
bool LogStore::SubmitHead(Lane& l) {
  constexpr size_t kOpsMax = 256;
  const size_t count = std::min(l.queue.size(), kOpsMax);
  size_t entry_count = 0;
  for (size_t i = 0; i < count; ++i) entry_count += l.queue[i]->append.entries.size();
  // Reserved first, so that pointers into the arrays stay valid while they fill.
  l.ops.clear();
  l.entries.clear();
  l.bufs.clear();
  l.hard_states.clear();
  l.entries.reserve(entry_count);
  l.bufs.reserve(entry_count);
  l.hard_states.reserve(count);
  const Instant now = l.executor->Now();
  for (size_t i = 0; i < count; ++i) {
    PendingOp& op = *l.queue[i];
    op.submitted = now;
    chr_log_op abi{};
    abi.opcode = op.opcode;
    if (op.append.follower && (caps_.flags & CHR_LOG_CAP_HINTS) != 0) abi.flags = CHR_LOG_HINT_FOLLOWER;
    const auto is_awaited = [](const Entry& entry) { return IsClientState(entry.meta.kind); };
    if ((caps_.flags & CHR_LOG_CAP_HINTS) != 0 && std::ranges::any_of(op.append.entries, is_awaited))
      abi.flags |= CHR_LOG_HINT_CLIENT;
    if (op.append.defers_sync) abi.flags |= CHR_LOG_DEFER_SYNC;
    abi.group = op.group;
    abi.tag = reinterpret_cast<uintptr_t>(&op);
    abi.index = op.index.value;
    abi.term = op.term.value;
    abi.offset = op.offset.value;
    abi.blob = op.blob.abi();
    abi.entries = l.entries.data() + l.entries.size();
    abi.entry_count = op.append.entries.size();
    for (const Entry& e : op.append.entries) {
      l.bufs.push_back(e.body.abi());
      l.entries.push_back(ToAbi(e, &l.bufs.back(), has_gaps()));
    }
    if (const auto& hs = op.append.hard_state) {
      l.hard_states.push_back(ToAbi(*hs));
      abi.hard_state = &l.hard_states.back();
    }
    l.ops.push_back(abi);
  }

  size_t accepted = 0;
  const chr_status status = table_.submit(self_, l.id.value, l.ops.data(), count, &accepted);
  CHRONIK_CHECK(accepted <= count) << "the log store accepted " << accepted << " of " << count << " operations";
  for (size_t i = 0; i < accepted; ++i) {
    l.Lend(std::move(l.queue.front()));
    l.queue.pop_front();
  }
  if (status >= 0) return true;
  if (status == CHR_E_BUSY) {
    l.busy = true;
    return false;
  }
  // The operation at the head was refused for good. If one of its group that is in flight has failed, that is why: it
  // was built on that one. So it is answered after the newest of those.
  std::unique_ptr<PendingOp> refused = std::move(l.queue.front());
  l.queue.pop_front();
  PendingOp* newest = l.in_flight;
  while (newest != nullptr && newest->group != refused->group) newest = newest->after;
  if (newest != nullptr) {
    newest->refused.push_back(std::move(refused));
  } else {
    refused->done(FromAbi(status, {}));
  }
  return true;
}

void LogStore::Complete(Lane& l, const std::vector<chr_log_cqe>& cqes, const std::string& message) {
  if (l.abandoned) return;
  const Instant now = l.executor->Now();
  for (const chr_log_cqe& cqe : cqes) {
    std::unique_ptr<PendingOp> op = l.Take(reinterpret_cast<PendingOp*>(static_cast<uintptr_t>(cqe.tag)));
    const bool was_synced = !std::exchange(op->append, {}).defers_sync;
    if (cqe.status >= 0) l.progress.newest_done = std::max(l.progress.newest_done, op->number);
    if (cqe.status >= 0 && op->opcode == CHR_LOG_APPEND && was_synced)
      l.progress.fastest_write = std::min(l.progress.fastest_write.value_or(Duration::max()), now - op->submitted);
    if (cqe.status < 0 && cqe.status != CHR_E_CANCELLED && op->opcode == CHR_LOG_APPEND) {
      ++l.progress.refusals;
      l.progress.refusal = FromAbi(cqe.status, message);
    }
    op->done(cqe.status < 0 ? Status(FromAbi(cqe.status, message)) : Status());
    const chr_status refused_with = cqe.status < 0 ? CHR_E_CANCELLED : CHR_E_INVALID;
    for (std::unique_ptr<PendingOp>& refused : op->refused) refused->done(FromAbi(refused_with, {}));
  }
  Flush(l);
}

void LogStore::Read(ShardId lane_id, GroupHandle group, const ReadRequest& request, ReadCallback done) {
  Lane& l = lane(lane_id);
  if (l.abandoned) return l.executor->Post([&l, done = std::move(done)]() mutable { done(*l.abandoned); });
  chr_log_read what{};
  what.struct_size = sizeof what;
  what.by = static_cast<uint32_t>(request.by);
  what.key = request.key;
  what.end_index = request.end_index.value;
  what.max_bytes = request.max_bytes;
  what.max_entries = request.max_entries;
  if ((caps_.flags & CHR_LOG_CAP_JOIN) != 0) CHR_LOG_JOIN_BYTES_MIN(what) = request.join_bytes_min;
  what.tag = l.next_read_tag++;
  chr_log_slice slice{};
  // on_read may come from another thread before the call returns; the task it posts still runs after this one.
  const chr_status status = table_.read(self_, group, &what, &slice);
  if (status == CHR_PENDING) {
    l.reads.emplace(what.tag, std::move(done));
    return;
  }
  l.executor->Post([this, done = std::move(done), status, slice, owner = SliceOwner(slice.owner)]() mutable {
    if (status < 0) {
      done(FromAbi(status, {}));
    } else {
      done(CopyEntries(table_, self_, slice));
    }
  });
}

Result<LogIndex> LogStore::RewritableEnd(GroupHandle group) const {
  uint64_t end = 0;
  if (const chr_status status = table_.rewritable(self_, group, &end); status < 0) return FromAbi(status, {});
  return LogIndex(end);
}

void LogStore::Rewrite(ShardId lane_id, GroupHandle group, std::vector<Entry> entries, DoneCallback done) {
  struct Rewriting {
    Lane* lane;
    std::vector<Entry> entries;
    DoneCallback done;
    // On the shard, never inside the call.
    static void Answer(std::unique_ptr<Rewriting> self, chr_status status, std::string message) {
      Executor* const executor = self->lane->executor;
      executor->Post([self = std::move(self), status, message = std::move(message)]() mutable {
        if (std::erase(self->lane->rewrites, &self->done) == 0) return;
        self->done(status < 0 ? Status(FromAbi(status, std::move(message))) : Status());
      });
    }
  };
  auto rewriting = std::make_unique<Rewriting>();
  *rewriting = {&lane(lane_id), std::move(entries), std::move(done)};
  lane(lane_id).rewrites.push_back(&rewriting->done);
  if (const auto& why = lane(lane_id).abandoned)
    return Rewriting::Answer(std::move(rewriting), CHR_E_FATAL, why->message);
  if (!has_gaps() && std::ranges::any_of(rewriting->entries, &raft::EntryMeta::is_gap, &Entry::meta))
    return Rewriting::Answer(std::move(rewriting), CHR_E_CORRUPT, "the log store cannot replace entries with a gap");
  std::vector<chr_buf> bufs;
  std::vector<chr_log_entry> abi;
  bufs.reserve(rewriting->entries.size());
  for (const Entry& e : rewriting->entries) {
    bufs.push_back(e.body.abi());
    abi.push_back(ToAbi(e, &bufs.back(), has_gaps()));
  }
  Rewriting* const lent = rewriting.release();
  const chr_done told{[](void* ctx, uint64_t, chr_status status, chr_str message) noexcept {
                        Rewriting::Answer(std::unique_ptr<Rewriting>(static_cast<Rewriting*>(ctx)), status,
                                          Text(message));
                      },
                      lent, 0};
  const chr_status status = table_.rewrite(self_, group, abi.data(), abi.size(), told);
  if (status != CHR_PENDING) Rewriting::Answer(std::unique_ptr<Rewriting>(lent), status, {});
}

// The operations in flight stay in their list, because the plugin may still read their bytes.
void LogStore::Abandon(ShardId lane_id, const Error& why) {
  Lane& l = lane(lane_id);
  if (std::exchange(l.abandoned, why)) return;
  std::vector<PendingOp*> lent;
  for (PendingOp* op = l.in_flight; op != nullptr; op = op->after) lent.push_back(op);
  for (PendingOp* const op : std::views::reverse(lent)) {
    std::exchange(op->done, nullptr)(why);
    for (const auto& refused : std::exchange(op->refused, {})) refused->done(why);
  }
  while (!l.queue.empty()) {  // a probe adds those that have waited for it
    for (const auto& op : std::exchange(l.queue, {})) op->done(why);
  }
  for (auto& [tag, done] : std::exchange(l.reads, {})) done(why);
  for (DoneCallback* const done : std::exchange(l.rewrites, {})) std::exchange(*done, nullptr)(why);
}

void LogStore::OnComplete(void* ctx, uint32_t lane_id, const chr_log_cqe* cqes, size_t count,
                          chr_str message) noexcept {
  auto* store = static_cast<LogStore*>(ctx);
  Lane& l = store->lane(ShardId(lane_id));
  l.executor->Post([store, &l, done = std::vector<chr_log_cqe>(cqes, cqes + count), text = Text(message)] {
    store->Complete(l, done, text);
  });
}

void LogStore::OnWritable(void* ctx, uint32_t lane_id) noexcept {
  auto* store = static_cast<LogStore*>(ctx);
  Lane& l = store->lane(ShardId(lane_id));
  l.executor->Post([store, &l] {
    l.busy = false;
    store->Flush(l);
  });
}

void LogStore::OnRead(void* ctx, uint32_t lane_id, uint64_t tag, chr_status status, chr_log_slice slice,
                      chr_str message) noexcept {
  Lane& l = static_cast<LogStore*>(ctx)->lane(ShardId(lane_id));
  l.executor->Post([&l, tag, status, slice, owner = SliceOwner(slice.owner), text = Text(message)] {
    if (l.abandoned) return;
    const auto found = l.reads.find(tag);
    if (found == l.reads.end()) {
      CHRONIK_LOG(kError) << "the log store answered read " << tag << ", which nobody waits for";
      return;
    }
    ReadCallback done = std::move(found->second);
    l.reads.erase(found);
    if (status < 0) {
      done(FromAbi(status, text));
    } else {
      done(CopyEntries(l.store->table_, l.store->self_, slice));
    }
  });
}

}  // namespace chronik::log
