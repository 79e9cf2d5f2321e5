// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/bulk_writer.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <format>
#include <functional>
#include <map>
#include <ranges>
#include <utility>

#include "plugins/log_wal/mutation.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

// Earlier entries that are only in the journal must reach the segment first. This many pieces of about 1 MiB are
// written in one round: more than a round adds, and few enough not to delay the lane for long.
constexpr int kTailPiecesMax = 8;

}  // namespace

BulkWriter::BulkWriter(Store& store, JournalWriter& journal, std::vector<Lane::Operation>& round)
    : store_(store), journal_(journal) {
  const Options& options = store.options();
  if (!options.sync_always) return;
  uint64_t bytes = 0;
  for (const Lane::Operation& operation : round) bytes += operation.bytes;
  if (bytes < options.bulk_bytes) return;
  std::map<uint64_t, Run> by_group;
  for (Lane::Operation& operation : round) {
    if (operation.group) Offer(by_group[operation.group->id], operation);
  }
  for (auto& [id, run] : by_group) {
    if (!run.operations.empty() && run.bytes >= options.bulk_bytes && ExtendsLog(run)) runs_.push_back(std::move(run));
  }
}

void BulkWriter::Offer(Run& run, Lane::Operation& operation) {
  const Record& record = operation.record;
  if (record.creates || (record.type != RecordType::kAppend && record.type != RecordType::kCheckpoint))
    run.ended = true;
  run.ended |= std::ranges::any_of(record.entries, [](const Entry& entry) { return entry.meta.span > 0; });
  if (run.ended || record.entries.empty()) return;
  if (!run.operations.empty())
    run.ended = record.entries.front().meta.index != run.operations.back()->record.entries.back().meta.index + 1;
  if (run.ended) return;
  run.group = operation.group;
  run.operations.push_back(&operation);
  for (const Entry& entry : record.entries) run.bytes += entry.meta.size;
}

// An append that replaces a suffix must be in the journal before anything is overwritten.
bool BulkWriter::ExtendsLog(const Run& run) {
  const std::scoped_lock lock(run.group->mutex);
  return !run.group->failed.load() &&
         run.operations.front()->record.entries.front().meta.index == run.group->state.last_index + 1;
}

bool BulkWriter::DefersSync(const Run& run) {
  return std::ranges::all_of(run.operations, &Lane::Operation::defers_sync);
}

// All groups are written before any is synced, so that a filesystem with a journal commits once for all of them.
void BulkWriter::Write() {
  for (Run& run : runs_) {
    if (const int error = Lock(run) ? WriteRun(run) : EAGAIN) GiveUp(run, error);
  }
  auto written = runs_ | std::views::filter([](const Run& run) { return run.appender.has_value(); });
  // A start checks the payloads where the frame names them, so the same frame must not drop or replace them.
  const bool early = std::ranges::all_of(written, [](const Run& run) {
    return !run.ended && NeedsOnlyLogSync(run) && (DefersSync(run) || !OverwritesLeftovers(run));
  });
  for (Run& run : written) {
    if (early && DefersSync(run) && !run.appender->SyncsRows()) {
      if (!CHRONIK_MUTANT(deferred_payload_never_synced))
        journal_.AddPayloadFile(run.segment->path + ".log", run.appender->log());
    } else {
      StartSyncs(run);
    }
    if (early) MarkEarly(run);
  }
  if (!early) AwaitSyncs();
}

void BulkWriter::AwaitSyncs() {
  for (Run& run : runs_) {
    if (!run.appender) continue;
    int error = 0;
    for (const SyncThreads::Ticket& sync : std::exchange(run.syncs, {})) {
      const int failed = store_.sync_threads().Await(sync);
      if (error == 0 || (failed != 0 && !IsShortage(failed))) error = failed;  // a final error outranks a shortage
    }
    if (error != 0) {
      // The frame may be written already, so the journal cannot take the entries instead.
      if (run.operations.front()->location.early)
        store_.SetFatal(std::format("syncing {}: {}", run.segment->path, std::strerror(error)));
      GiveUp(run, error);
      continue;
    }
    run.group->directory_synced = true;
    run.appender.reset();
    run.flush_lock = {};
  }
}

// Never waits: the flusher may be deleting gigabytes of this group, and other groups share the lane.
bool BulkWriter::Lock(Run& run) {
  if (run.group->rewriting.waits.load()) return false;
  run.append_lock = std::unique_lock(run.group->append_mutex, std::try_to_lock);
  if (run.append_lock) run.flush_lock = std::unique_lock(run.group->flush_mutex, std::try_to_lock);
  return run.flush_lock && !store_.fatal();
}

bool BulkWriter::BypassesCache(const Run& run) const {
  if (store_.options().bulk_io != BulkIo::kAuto) return store_.options().bulk_io == BulkIo::kDirect;
  if (!run.operations.back()->follower || DefersSync(run)) return false;  // a direct write waits for the disk
  // Readers only raise it, so it cannot fall below what was loaded.
  const uint64_t left = run.group->bytes_to_cache.load();
  run.group->bytes_to_cache.fetch_sub(std::min(left, run.bytes));
  return left == 0;
}

// EAGAIN: not in this round.
int BulkWriter::WriteRun(Run& run) {
  Group& group = *run.group;
  bool again = true;
  for (int piece = 0; again && piece < kTailPiecesMax; ++piece) {
    if (const int error = store_.WriteTail(run.group, &again)) return error;
  }
  FlushMark::Frame changed_at;
  SegmentPtr segment;
  {
    const std::scoped_lock lock(group.mutex);
    // A start loads all segment files that it finds up to a reference, so none may be left of a dropped suffix.
    if (!group.tail.empty() || !group.dead_files.empty()) return EAGAIN;
    segment = store_.SegmentToGrow(group, group.state.last_index + 1);
    changed_at = {{store_.run(), group.state.lane}, group.changed_at};
  }
  if (const int error = store_.mark().Cover(changed_at)) return error;
  if (segment->rows == 0) {
    if (const int error = store_.fs().MakeDirectory(group.directory)) return error;
  }
  run.segment = std::move(segment);  // only now, because GiveUp has its directory synced
  SegmentAppender& appender = run.appender.emplace(*run.segment);
  if (const int error = appender.Open(store_.fs(), store_.unsynced_files_, BypassesCache(run))) return error;
  for (Lane::Operation* operation : run.operations) {
    operation->location = {run.segment->first_index, run.segment->generation, appender.log_bytes()};
    operation->segment = appender.Add(operation->record.entries);
  }
  return appender.Write();
}

// The segment's name, all entries before the run, and all rows that the journal lacks are durable.
bool BulkWriter::NeedsOnlyLogSync(const Run& run) {
  if (!run.segment->only_rows_unsynced || !run.group->directory_synced) return false;
  const std::scoped_lock lock(run.group->mutex);
  return std::ranges::none_of(run.group->segments,
                              [&](const SegmentPtr& other) { return other->unsynced && other != run.segment; });
}

// A power cut would leave the leftovers in the place of the payloads, and a start would take them for damage.
bool BulkWriter::OverwritesLeftovers(const Run& run) {
  const std::scoped_lock lock(run.group->mutex);
  return run.group->leftovers.contains(run.segment->path);
}

// A reference states that the whole log up to it is in segments, durably.
void BulkWriter::StartSyncs(Run& run) {
  const auto start = [&](std::function<int()> sync) {
    run.syncs.push_back(store_.sync_threads().Start(std::move(sync)));
  };
  if (run.appender && !CHRONIK_MUTANT(reference_before_segment_sync)) {
    start([&appender = *run.appender] { return appender.SyncLog(); });
    if (run.appender->SyncsRows()) start([&appender = *run.appender] { return appender.SyncRows(); });
  }
  if (NeedsOnlyLogSync(run)) return;
  start([this, &run] { return store_.SyncSegments(run.group, run.segment.get()); });
  // A killed process may have renamed or removed segments without syncing the directory.
  if ((run.segment->fresh || !run.group->directory_synced) && !CHRONIK_MUTANT(referenced_segment_name_not_synced))
    start([this, &run] { return store_.SyncDirectories(*run.group); });
}

void BulkWriter::MarkEarly(Run& run) {
  const std::scoped_lock lock(run.group->mutex);
  for (Lane::Operation* operation : run.operations) {
    operation->location.early = true;
    operation->location.birth = run.group->state.birth;
    operation->location.incarnation = run.group->state.incarnation;
  }
}

// Bytes behind the last row of a segment do not count, and are overwritten later.
void BulkWriter::GiveUp(Run& run, int error) {
  if (error != 0 && error != EAGAIN && !IsShortage(error)) (void)store_.FlushFailed(error, run.group->directory);
  for (Lane::Operation* operation : run.operations) operation->segment.reset();
  bool has_dead_files = false;
  {
    const std::scoped_lock lock(run.group->mutex);
    if (run.segment && run.segment->rows == 0) run.group->dead_files.insert(run.segment->path);
    has_dead_files = !run.group->dead_files.empty();
  }
  run.segment.reset();
  run.appender.reset();
  run.flush_lock = {};
  if (has_dead_files) store_.RemoveSoon(run.group->id);
}

void BulkWriter::Finish() {
  for (Run& run : runs_) {
    if (!run.segment) continue;
    if (run.operations.front()->status < 0) {
      GiveUp(run, 0);
    } else {
      store_.counters().Add(store_.counters().bulk_bytes, static_cast<double>(run.bytes));
    }
  }
  runs_.clear();
}

}  // namespace chronik_log_wal
