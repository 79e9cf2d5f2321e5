// SPDX-License-Identifier: Apache-2.0
#include "store.h"

#include <algorithm>
#include <future>

#include "log_editor.h"
#include "log_reader.h"

namespace chronik_log_rocksdb {
namespace {

constexpr uint64_t kPayloadBytesMax = 128 << 20;
constexpr uint64_t kOperationBytes = 256;  // in flight, besides its payloads

bool Fits(const chr_log_op& op) {
  const auto fits = [](const chr_log_entry& entry) { return sdk::PayloadBytes(entry) <= kPayloadBytesMax; };
  return op.opcode == CHR_LOG_CHECKPOINT ? op.blob.size <= kPayloadBytesMax
                                         : std::ranges::all_of(std::span(op.entries, op.entry_count), fits);
}

chr_log_op OwnOp(uint32_t opcode, std::span<const chr_log_entry> entries = {}) {
  return {opcode, 0, nullptr, 0, entries.data(), entries.size(), nullptr, 0, 0, 0, {}};
}

}  // namespace

void Store::Start(sdk::LogSink sink) {
  sink_ = sink;
  // RocksDB's threads inherit the signal mask of the thread that opens it.
  std::packaged_task open([this] { return std::make_shared<Database>(host_); });
  auto opened = open.get_future();
  sdk::StartThread(std::move(open)).join();
  const std::shared_ptr<Database> database = opened.get();
  std::map<uint64_t, LogState> states;
  for (const uint64_t id : StoredGroups(*database)) states[id] = LogReader(*database, id).State();
  committer_.Start(1);
  readers_.Start(static_cast<size_t>(host_.GetInt("read_threads")));
  const std::scoped_lock lock(mutex_);
  database_ = database;
  reclaimer_ = std::make_unique<Reclaimer>(host_, *database_, database_->db().GetLatestSequenceNumber() == 0);
  for (const auto& [id, state] : states) {
    groups_[id].id = id;
    groups_[id].completed.state = state;
    live_bytes_ += state.bytes;
  }
}

void Store::Stop(uint64_t /*timeout_ns*/) {
  committer_.Close();
  readers_.Close();
  reclaimer_.reset();
  std::shared_ptr<Database> closed;
  const std::scoped_lock lock(mutex_);
  closed.swap(database_);
}

void Store::CheckRunning() const {
  if (!database_) throw sdk::Error(CHR_E_CLOSED, "the store does not run");
  if (database_->poisoned()) throw sdk::Error(CHR_E_FATAL, "an earlier write has failed permanently");
}

std::unique_lock<std::mutex> Store::LockRunning() {
  CheckRunning();
  return std::unique_lock(mutex_);
}

chr_log_caps Store::Caps() const {
  return {0,
          CHR_LOG_CAP_DURABLE | CHR_LOG_CAP_REWRITE | CHR_LOG_CAP_HINTS | CHR_LOG_CAP_GAPS,
          kPayloadBytesMax,
          max_inflight_,
          kPayloadBytesMax,
          UINT32_MAX,
          kLanes,
          0};
}

std::vector<uint64_t> Store::ListGroups() {
  CheckRunning();
  return StoredGroups(*database_);
}

Group& Store::OpenGroup(uint64_t id, uint32_t lane, bool create) {
  {
    const auto lock = LockRunning();
    const auto found = groups_.find(id);
    if (id == 0 || lane >= kLanes) throw sdk::Error(CHR_E_INVALID, "there is no such group id or lane");
    if (found == groups_.end() && !create) throw sdk::Error(CHR_E_NOT_FOUND, "there is no group " + std::to_string(id));
    if (found != groups_.end() && (found->second.lane || found->second.in_flight > 0))
      throw sdk::Error(CHR_E_EXISTS, "group " + std::to_string(id) + " is open, or being destroyed");
  }
  const Log log = LogReader(*database_, id).Load();
  const std::scoped_lock lock(mutex_);
  Group& group = groups_[id];
  return group = {.id = id, .lane = lane, .submitted = log.state.ends, .completed = log};
}

void Store::CloseGroup(Group& group) {
  const std::scoped_lock lock(mutex_);
  group.lane.reset();
}

chr_status Store::DestroyGroup(uint64_t id, sdk::Done& done) {
  const auto lock = LockRunning();
  const auto found = groups_.find(id);
  if (found == groups_.end()) return CHR_OK;
  if (found->second.lane || found->second.in_flight > 0) return CHR_E_INVALID;
  Enqueue({.op = sdk::QueuedOp(OwnOp(kDestroy)), .group = &found->second, .done = std::move(done)});
  return CHR_PENDING;
}

chr_status Store::Submit(uint32_t lane, std::span<const chr_log_op> ops, size_t& accepted) {
  const auto lock = LockRunning();
  for (const chr_log_op& op : ops) {
    auto* const group = sdk::GroupOf<Group>(op);
    if (lane >= kLanes || (op.opcode == CHR_LOG_BARRIER) != (group == nullptr) || !Fits(op)) return CHR_E_INVALID;
    const uint64_t bytes = kOperationBytes + sdk::PayloadBytes(op);
    if (Lane& own = lanes_.at(lane); own.bytes > 0 && own.bytes + bytes > max_inflight_) {
      own.wants_writable = true;
      return CHR_E_BUSY;
    }
    Operation operation{sdk::QueuedOp(op), group, lane, bytes};
    if (group != nullptr && (group->lane != lane || !group->submitted.AdmitWithGaps(op))) return CHR_E_INVALID;
    Enqueue(std::move(operation));
    ++accepted;
  }
  return CHR_PENDING;
}

uint64_t Store::Rewritable(Group& group) {
  const auto lock = LockRunning();
  return group.completed.state.ends.end_index;
}

chr_status Store::Rewrite(Group& group, std::span<const chr_log_entry> entries, sdk::Done& done) {
  const chr_log_op op = OwnOp(kRewrite, entries);
  const auto lock = LockRunning();
  if (!Fits(op)) return CHR_E_INVALID;
  Enqueue({.op = sdk::QueuedOp(op), .group = &group, .done = std::move(done)});
  return CHR_PENDING;
}

// Every group gets the store's minimum, erase_delay (LS-41), and no file belongs to one group.
void Store::SetPolicy(Group& /*group*/, const chr_log_policy& /*policy*/) {}

// Groups share all files, so each is charged in proportion to its payloads.
chr_status Store::DiskBytes(Group& group, uint64_t& bytes) {
  const auto lock = LockRunning();
  const uint64_t own = group.completed.state.bytes;
  const double share = static_cast<double>(own + 1) / static_cast<double>(live_bytes_ + groups_.size());
  bytes = std::max(own, static_cast<uint64_t>(share * static_cast<double>(reclaimer_->used_bytes())));
  return CHR_OK;
}

// With the mutex held.
void Store::Enqueue(Operation operation) {
  lanes_.at(operation.lane).bytes += operation.bytes;
  if (operation.group != nullptr && operation.op->opcode != kRewrite) ++operation.group->in_flight;
  queue_.push_back(std::move(operation));
  if (queue_.size() > 1) return;
  committer_.Post([this] {
    try {
      CommitQueue();
    } catch (const std::exception& error) {
      database_->Poison(error.what());
    }
  });
}

void Store::CommitQueue() {
  std::deque<Operation> queue;
  {
    const std::scoped_lock lock(mutex_);
    queue.swap(queue_);
  }
  while (!queue.empty()) {
    Round round(*database_);
    for (; !queue.empty() && round.Takes(queue.front()); queue.pop_front()) round.Add(std::move(queue.front()));
    const uint64_t begun = host_.MonoNs();
    round.Commit();
    Publish(round, host_.MonoNs() - begun);
    reclaimer_->AddGarbage(round.garbage_bytes());
    Report(round);
  }
}

void Store::Publish(Round& round, uint64_t took_ns) {
  const std::scoped_lock lock(mutex_);
  if (!round.logs().empty()) ++stats_.syncs;
  stats_.sync_ns_total += took_ns;
  stats_.sync_ns_max = std::max(stats_.sync_ns_max, took_ns);
  for (auto& [group, log] : round.logs()) {
    live_bytes_ += log.state.bytes - group->completed.state.bytes;
    group->completed = std::move(log);
  }
  for (const Operation& operation : round.operations()) {
    lanes_.at(operation.lane).bytes -= operation.bytes;
    if (operation.group == nullptr) continue;
    Group& group = *operation.group;
    if (operation.deletes_entries) reclaimer_->NoteDeletion();
    if (operation.op->opcode == kRewrite) continue;
    const bool ok = operation.result.status >= 0;
    group.failed = group.failed || !ok;
    if (--group.in_flight == 0 && std::exchange(group.failed, false)) group.submitted = group.completed.state.ends;
    if (ok && operation.op->opcode == CHR_LOG_APPEND) ++stats_.appends;
    if (ok && operation.op->opcode == kDestroy) groups_.erase(groups_.find(group.id));
  }
}

void Store::Report(Round& round) {
  struct Completions {
    std::vector<chr_log_cqe> results;
    std::string_view first_failure;
  };
  std::map<uint32_t, Completions> by_lane;
  for (Operation& operation : round.operations()) {
    if (operation.done) {
      operation.done.Complete(operation.result.status, operation.failure);
      continue;
    }
    Completions& completions = by_lane[operation.lane];
    completions.results.push_back(operation.result);
    if (completions.first_failure.empty()) completions.first_failure = operation.failure;
  }
  for (const auto& [lane, completions] : by_lane) {
    sink_.Complete(lane, completions.results, completions.first_failure);
    std::unique_lock lock(mutex_);
    const bool writable = std::exchange(lanes_.at(lane).wants_writable, false);
    lock.unlock();
    if (writable) sink_.Writable(lane);
  }
}

chr_status Store::Bounds(Group& group, chr_log_bounds& out) {
  const auto lock = LockRunning();
  const LogState& state = group.completed.state;
  out.first_index = state.ends.first_index;
  out.last_index = state.ends.end_index - 1;
  out.prev_term = state.prev_term;
  out.last_term = state.ends.last_term;
  out.first_offset = state.first_offset;
  out.next_offset = state.ends.next_offset;
  out.hard_state = state.hard_state;
  out.bytes = state.bytes;
  return CHR_OK;
}

size_t Store::Terms(Group& group, std::span<chr_log_term> out) {
  const auto lock = LockRunning();
  const auto& terms = group.completed.terms;
  std::copy_n(terms.begin(), std::min(terms.size(), out.size()), out.begin());
  return terms.size();
}

chr_status Store::Read(Group& group, const chr_log_read& what, chr_log_slice& /*out*/) {
  const auto lock = LockRunning();
  if (what.by > CHR_LOG_BY_MAX_TIMESTAMP || !group.lane) return CHR_E_INVALID;
  chr_log_read bounded = what;
  bounded.end_index = std::min(what.end_index, group.completed.state.ends.end_index);
  readers_.Post([this, id = group.id, lane = *group.lane, bounded] {
    chr_log_slice slice{};
    chr_error error{};
    error.struct_size = sizeof error;
    const chr_status status = sdk::Guard(&error, [&] { slice = LogReader(*database_, id).Read(host_, bounded); });
    sink_.ReadDone(lane, bounded.tag, status, slice, std::data(error.message));
  });
  return CHR_PENDING;
}

sdk::Buffer Store::Checkpoint(Group& group) {
  CheckRunning();
  return LogReader(*database_, group.id).Checkpoint(host_);
}

chr_log_stats Store::Stats() {
  std::unique_lock lock(mutex_);
  chr_log_stats stats = stats_;
  stats.groups = groups_.size();
  for (const Lane& lane : lanes_) stats.inflight_bytes += lane.bytes;
  const std::shared_ptr<Database> database = database_;
  lock.unlock();
  stats.bytes_used = database ? database->UsedBytes() : 0;
  stats.bytes_free = database ? database->FreeBytes() : 0;
  return stats;
}

}  // namespace chronik_log_rocksdb
