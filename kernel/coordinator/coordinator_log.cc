// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/coordinator_log.h"

#include <algorithm>
#include <utility>

namespace chronik::coordinator {
namespace {

constexpr uint32_t kChunkBytes = 1 << 20;
constexpr size_t kDecompressedBytesMax = 256 << 20;
constexpr std::chrono::milliseconds kReadAgainAfter{100};
constexpr std::chrono::seconds kPause{1};

Status ReplayMarker(const records::BatchView& batch, CoordinatorReplay& replay) {
  if (!replay.on_marker || batch.record_count() == 0) return {};
  const auto marker = records::ParseEndMarker(batch);
  if (!marker.ok()) return marker.error();
  replay.on_marker(batch, *marker);
  return {};
}

Status ReplayRecords(const records::BatchView& batch, CoordinatorReplay& replay) {
  auto it = records::RecordIterator::Open(batch, kDecompressedBytesMax);
  if (!it.ok()) return it.error();
  for (;;) {
    const auto more = it->Next();
    if (!more.ok()) return more.error();
    if (!*more) return {};
    if (!it->record().key) return Error{ErrorCode::kCorrupt, "a record without a key"};
    CHRONIK_RETURN_IF_ERROR(replay.on_record(batch, it->record()));
  }
}

}  // namespace

Status ReplayBatches(ByteView batches, CoordinatorReplay& replay, Offset* next) {
  while (!batches.empty()) {
    const auto batch = records::BatchView::Parse(batches);
    if (!batch.ok()) return batch.error();
    CHRONIK_RETURN_IF_ERROR(batch->is_control() ? ReplayMarker(*batch, replay) : ReplayRecords(*batch, replay));
    *next = batch->next_offset();
    batches = batches.subspan(batch->size());
  }
  return {};
}

void CoordinatorLog::Start(bool again) {
  if (!again) return Begin();
  timer_ = executor_.Schedule(kPause, [self = shared_from_this()] {
    self->timer_ = 0;
    self->Begin();
  });
}

void CoordinatorLog::Begin() {
  next_ = partition_.log_start_offset();
  end_ = partition_.log_end_offset();
  executor_.Post([self = shared_from_this()] { self->ReadMore(); });
}

void CoordinatorLog::Cancel() {
  cancelled_ = true;
  if (timer_ != 0) executor_.Cancel(std::exchange(timer_, 0));
}

void CoordinatorLog::ReadMore() {
  if (cancelled_) return;
  // A restart of the replica may have taken an end back that was never on disk.
  if (next_ >= std::min(end_, partition_.log_end_offset())) return Finish({});
  partition_.Read(next_, kChunkBytes,
                  [self = shared_from_this()](const model::FetchOutcome& outcome) { self->OnRead(outcome); });
}

void CoordinatorLog::OnRead(const model::FetchOutcome& read) {
  if (cancelled_) return;
  const bool is_all = !read.error && read.records.empty() && !read.more && read.high_watermark >= end_;
  if (is_all) return Finish({});             // compaction left nothing here
  if (read.error || read.records.empty()) {  // or not committed yet
    timer_ = executor_.Schedule(kReadAgainAfter, [self = shared_from_this()] {
      self->timer_ = 0;
      self->ReadMore();
    });
    return;
  }
  const Bytes batches = read.records.Flatten();
  if (Status replayed = ReplayBatches(batches, replay_, &next_); !replayed.ok()) {
    return Finish(
        Error{replayed.error().code, "offset " + std::to_string(next_.value) + ": " + replayed.error().message});
  }
  executor_.Post([self = shared_from_this()] { self->ReadMore(); });
}

void CoordinatorLog::Finish(Status status) {
  cancelled_ = true;
  auto done = std::exchange(done_, nullptr);
  done(std::move(status));
}

}  // namespace chronik::coordinator
