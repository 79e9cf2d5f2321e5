// SPDX-License-Identifier: Apache-2.0
// Life of the store, from start to stop, and what it counts. Groups: group_life.cc; operations: submit.cc; reads:
// reader.cc; the flusher: flusher.cc.
#include "plugins/log_wal/store.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <utility>

#include "plugins/log_wal/recovery.h"

namespace chronik_log_wal {

Counters HostView::DefineCounters() const {
  Counters c;
  c.host = host_;
  c.metrics = metrics_;
  if (metrics_ == nullptr) return c;
  const auto define = [&](int32_t kind, const char* name, const char* unit, const char* help, uint64_t* handle) {
    if (metrics_->define(host_, kind, name, unit, help, nullptr, handle) < 0) *handle = 0;
  };
  define(CHR_METRIC_COUNTER, "chronik_log_wal_syncs_total", "", "fdatasync calls on the journal", &c.syncs);
  define(CHR_METRIC_HISTOGRAM, "chronik_log_wal_sync_seconds", "seconds", "How long an fdatasync of the journal took",
         &c.sync_seconds);
  define(CHR_METRIC_COUNTER, "chronik_log_wal_journal_bytes_total", "bytes", "Bytes written to the journal",
         &c.written_bytes);
  define(CHR_METRIC_COUNTER, "chronik_log_wal_bulk_bytes_total", "bytes",
         "Bytes written to segments without a copy in the journal", &c.bulk_bytes);
  define(CHR_METRIC_COUNTER, "chronik_log_wal_operations_total", "", "Operations completed", &c.appends);
  define(CHR_METRIC_COUNTER, "chronik_log_wal_memory_waits_total", "",
         "Commits that waited until entries had left memory for segments", &c.memory_waits);
  define(CHR_METRIC_COUNTER, "chronik_log_wal_read_ahead_hits_total", "",
         "Reads of consumers that had been made ahead of them", &c.read_ahead_hits);
  return c;
}

Store::Store(HostView host, std::unique_ptr<FileSystem> fs, Options options)
    : host_(host), fs_(std::move(fs)), options_(std::move(options)) {
  // File ids must not repeat over runs: a recycled file's stale frames carry the old one.
  RandomDevice random;
  const uint64_t high = random();
  next_file_id_ = options_.file_id_seed != 0 ? options_.file_id_seed : (high << 32 | random()) | 1;
}

Store::~Store() { Stop(); }

std::string Store::group_directory(uint64_t id, uint64_t birth) const {
  char name[64];
  std::snprintf(name, sizeof name, "/%" PRIu64 "-%016" PRIx64, id, birth);
  return groups_directory() + name;
}

uint64_t Store::NextFileId() { return next_file_id_.fetch_add(0x9e3779b97f4a7c15u); }

// `erase_ms` is not read: every group gets the store's minimum, erase_delay (LS-41).
void Store::SetPolicy(chr_log_group* handle, const chr_log_policy& policy) {
  const std::scoped_lock lock(handle->group->mutex);
  std::memcpy(&handle->group->policy, &policy, std::min<size_t>(policy.struct_size, sizeof policy));
}

uint64_t Store::SegmentBytes(const Group& group) const {
  const uint64_t wanted = group.policy.segment_bytes;
  return wanted == 0 ? options_.segment_bytes : std::min(wanted, options_.segment_bytes);
}

SegmentPtr Store::NewSegment(const Group& group, uint64_t first_index, uint32_t generation) const {
  auto segment = std::make_shared<Segment>();
  segment->path = SegmentPath(group.directory, group.state.incarnation, first_index, generation);
  segment->generation = generation;
  segment->first_index = first_index;
  segment->begun_ns = host_.NowNs();
  return segment;
}

SegmentPtr Store::SegmentToGrow(const Group& group, uint64_t next_index) const {
  if (!group.segments.empty()) {
    const Segment& last = *group.segments.back();
    const uint64_t age_max = group.policy.segment_ms;
    // A segment without payloads has nothing to expire. Closing it would give an idle partition one for each election.
    const bool old = last.log_bytes > 0 && age_max > 0 && (host_.NowNs() - last.begun_ns) / 1'000'000 >= age_max;
    if (!last.closed && !old && last.log_bytes < SegmentBytes(group)) return group.segments.back();
  }
  SegmentPtr segment = NewSegment(group, next_index, 0);
  segment->fresh = true;
  return segment;
}

bool Store::LacksHeadroom(uint64_t bytes) {
  if (!ballast_.Refill()) return true;
  uint64_t free = 0;
  return copies_on_write_ && fs_->FreeBytes(options_.directory, &free) == 0 &&
         free < bytes + options_.headroom_bytes + static_cast<uint64_t>(std::max<int64_t>(tail_bytes(), 0));
}

Failure Store::Start(const chr_log_sink* sink) {
  sink_ = sink;
  counters_ = host_.DefineCounters();
  for (const std::string& directory : {options_.directory, journal_directory(), groups_directory()}) {
    if (const int error = fs_->MakeDirectory(directory))
      return {CHR_E_IO, directory + ": " + std::strerror(error), error};
  }
  if (const int error = fs_->Lock(options_.directory)) {
    if (error == EWOULDBLOCK) return {CHR_E_BUSY, options_.directory + " is in use by another process", error};
    return {CHR_E_IO, options_.directory + "/LOCK: " + std::strerror(error), error};
  }
  if (const int error = fs_->SyncDirectory(options_.directory))
    return {CHR_E_IO, options_.directory + ": " + std::strerror(error), error};
  // Clients' connections may take all descriptors that are left.
  for (const std::string& directory : {journal_directory(), groups_directory()}) {
    if (const int error = fs_->HoldDirectory(directory))
      return {CHR_E_IO, directory + ": " + std::strerror(error), error};
  }
  copies_on_write_ = fs_->AvoidCopyOnWrite(journal_directory());
  Recovery recovery(*this);
  if (Failure recovered = recovery.Run(); !recovered.ok()) return recovered;
  ballast_.Open();
  receipts_.Open(recovery.has_noted_losses() ? run_ : 0);
  if (!options_.sync_always) {
    host_.Log(CHR_LOG_WARN, "sync = \"interval\": a power cut may lose the acknowledged messages of the last interval");
  }
  // The states of all groups go to the journal before the flusher may drop old files, so every lane that has groups
  // starts first.
  std::set<uint32_t> used = {0};
  for (const auto& [id, group] : groups_) used.insert(std::min(group->state.lane, kLanesMax - 1));
  for (const uint32_t lane : used) {
    if (Failure why; lanes_.Get(lane, &why) == nullptr) return why;
  }
  // From now on damage to the last frames that were found is no torn write. With a full disk the flusher does it later.
  if (const int error = mark_.CoverAll(); error != 0 && !IsFull(error))
    return {CHR_E_IO, "writing " + mark_.path() + ": " + std::strerror(error), error};
  if (Failure filled = recovery.FillTails(); !filled.ok()) return filled;
  recovered_tail_bytes_ = tail_bytes_.load();
  if (run_ > 1) eraser_.ResumeAfterStart();
  flusher_ = Thread([this] { RunFlusher(); });
  MergeLanes();
  return {};
}

// Spares the next start from reading the journals, as far as that is cheap. What is left stays for it.
void Store::EmptyJournals() {
  constexpr std::chrono::seconds kWaitMax{2};
  std::vector<Lane*> lanes = lanes_.Started();
  std::erase_if(lanes, [](Lane* lane) { return !lane->SettleSoon(); });
  std::unique_lock lock(flush_mutex_);
  const auto is_worth_it = [this](const JournalFile& file) {
    return IsWorthSettling(options_, file.size, file.groups.size());
  };
  if (lanes.empty() && std::ranges::none_of(retired_, is_worth_it)) return;
  emptying_ = true;
  flush_wake_.notify_all();
  room_made_.wait_for(lock, kWaitMax, [&] {
    return fatal() || flush_error_ != 0 ||
           (std::ranges::none_of(lanes, &Lane::should_settle) && std::ranges::none_of(retired_, is_worth_it));
  });
}

void Store::Stop() {
  if (flusher_.joinable()) {
    eraser_.FinishIfVacated();
    EmptyJournals();
  }
  {
    const std::scoped_lock lock(flush_mutex_);
    stopping_ = true;
  }
  flush_wake_.notify_one();
  room_made_.notify_all();
  for (Lane* const lane : lanes_.Started()) lane->Stop();
  sync_threads_.Stop();
  pool_.Stop();
  if (flusher_.joinable()) flusher_.join();
  // After this stop a damaged last frame is no torn one. On a full disk it may still be taken for that.
  if (!fatal()) (void)mark_.CoverAll();
  blocking_tasks_.AwaitAll();
  // The host's buffers go back with the end of stop, even those of groups that it left open.
  read_cache_.Expire(UINT64_MAX);
  const std::scoped_lock groups_lock(groups_mutex_);
  for (const auto& [id, group] : groups_) {
    const std::scoped_lock group_lock(group->mutex);
    group->tail.clear();
    group->checkpoint.reset();
  }
}

bool Store::PostBlocking(std::function<void()> work) { return blocking_tasks_.Post(host_, std::move(work)); }

void Store::SetFatal(const std::string& why) {
  // The host hears of it before any call answers CHR_E_FATAL; a second failure waits until the first has closed the
  // store.
  CallOnce(fatal_once_, [&] {
    receipts_.Revoke();
    host_.Fatal(CHR_E_FATAL, why + "; the log store takes nothing more until a restart");
    const std::scoped_lock lock(flush_mutex_);
    fatal_.store(true, std::memory_order_release);
    room_made_.notify_all();
    flush_wake_.notify_all();
  });
}

void Store::NoteSync(uint64_t ns) {
  syncs_.count.fetch_add(1);
  syncs_.ns_total.fetch_add(ns);
  for (uint64_t max = syncs_.ns_max.load(); ns > max && !syncs_.ns_max.compare_exchange_weak(max, ns);) {
  }
  counters_.Add(counters_.syncs, 1);
  counters_.Observe(counters_.sync_seconds, static_cast<double>(ns) / 1e9);
}

void Store::NoteCompleted(uint64_t operations) {
  completed_.fetch_add(operations);
  counters_.Add(counters_.appends, static_cast<double>(operations));
}

void Store::Stats(chr_log_stats* out) {
  chr_log_stats full{};
  full.struct_size = out->struct_size;
  {
    const std::scoped_lock lock(groups_mutex_);
    full.groups = groups_.size();
    for (const auto& [id, group] : groups_) {
      const std::scoped_lock group_lock(group->mutex);
      full.bytes_used += group->disk_bytes();
    }
  }
  (void)fs_->FreeBytes(options_.directory, &full.bytes_free);
  full.appends = completed_.load();
  full.syncs = syncs_.count.load();
  full.sync_ns_total = syncs_.ns_total.load();
  full.sync_ns_max = syncs_.ns_max.load();
  for (const Lane* const lane : lanes_.Started()) full.inflight_bytes += lane->inflight_bytes();
  std::memcpy(out, &full, std::min<size_t>(out->struct_size, sizeof full));
}

}  // namespace chronik_log_wal
