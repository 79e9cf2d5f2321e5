// SPDX-License-Identifier: Apache-2.0
#include "features/queues/dead_letter_writer.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <format>
#include <string_view>
#include <utility>

#include "features/queues/batch_read.h"
#include "features/queues/dead_letter_channel.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/base/printable.h"
#include "kernel/records/builder.h"
#include "kernel/records/compression.h"
#include "kernel/records/record_scanner.h"

namespace chronik::queues {
namespace {

constexpr size_t kLettersBytes = 256 << 10;
constexpr std::chrono::milliseconds kLettersRetry{500};
constexpr int kFailuresToReport = 4;  // more than a change of leader causes

// A compacted topic rejects a record without a key, so such a letter gets the place of its record as one.
void AddLetter(records::BatchBuilder& batch, const QueueContext& queue, const share::Run& run, Offset offset,
               const records::RecordView& original, bool needs_key) {
  const partition::PartitionContext& source = queue.partition.context();
  const std::array<std::pair<std::string_view, std::string>, 6> facts = {{
      {"__dlq.errors.topic", source.topic},
      {"__dlq.errors.partition", std::to_string(source.ref.partition.value)},
      {"__dlq.errors.offset", std::to_string(offset.value)},
      {"__dlq.errors.group", queue.group},
      {"__dlq.errors.delivery.count", std::to_string(run.deliveries)},
      {"__dlq.errors.message", run.state == share::State::kRejected ? "a consumer rejected the record"
                                                                    : "the record reached share.delivery.count.limit"},
  }};
  std::vector<records::RecordHeader> headers = original.Headers();
  for (const auto& [name, value] : facts) headers.push_back({name, AsBytes(value)});
  const std::string place = std::format("{}@{}", source.name(), offset.value);
  batch.Add(source.executor.WallNow(), needs_key ? original.key.value_or(AsBytes(place)) : original.key, original.value,
            headers);
}

// A letter is built in memory, so it copies a very large record only if the topic's own limit allows for that.
size_t CopiedBytesMax(const metadata::TopicSettings& source) {
  return std::max(records::kHeldBytesMax, static_cast<size_t>(source.max_decompressed_bytes));
}

// Calls `visit(offset, record)` for the records of these batches, in order, but not for compressed ones above
// `max_bytes`.
Status ForEachRecord(const std::vector<Bytes>& batches, size_t max_bytes,
                     const std::function<void(Offset, const records::RecordView&)>& visit) {
  for (const Bytes& batch : batches) {
    auto records = records::RecordScanner::Open(*records::BatchView::Parse(batch), {.held_bytes = max_bytes});
    if (!records.ok()) return records.error();
    Result<bool> more = records->Next();
    for (; more.ok() && *more; more = records->Next()) {
      if (!records->is_abridged()) visit(records->offset(), records->record());
    }
    if (!more.ok()) return more.error();
  }
  return {};
}

}  // namespace

void DeadLetterWriter::OnCommitted(const share::Progress& progress, int64_t locks_max) {
  int64_t dead = 0;
  for (const share::Run& run : progress.runs) dead += run.is_dead() ? run.size() : 0;
  crowded_ = 2 * dead >= locks_max;
  const auto is_written = [this](const share::Run& run) {
    return run.is_dead() && run.first <= last_written_ && last_written_ < run.end;
  };
  if (!pending_.empty() || std::ranges::any_of(progress.runs, is_written)) return;
  std::ranges::copy_if(progress.runs, std::back_inserter(pending_), &share::Run::is_dead);
  form_ = {};
  if (!pending_.empty()) timer_.Start(Duration(0), [this] { Attempt(); });
}

void DeadLetterWriter::Stop() {
  stopped_ = true;
  timer_.Cancel();
  if (failures_ > 0) Report("");
}

// A batch ends with the letter that reaches this size.
size_t DeadLetterWriter::BatchBytes() const { return form_.single() ? 1 : kLettersBytes; }

void DeadLetterWriter::Attempt() {
  settings_ = queue_.CurrentSettings();
  const Offset first = pending_.front().first;
  const Offset log_start = queue_.partition.context().log_start_offset();
  if (settings_.dead_letter_topic.empty()) return OnSent({}, pending_.back().end);
  if (!settings_.copies_dead_records || !form_.copies()) return Send({}, pending_.back().end);
  if (first < log_start) return Send({}, log_start);
  ReadBatches(queue_, first, BatchBytes(), [weak = weak_from_this()](const Result<std::vector<Bytes>>& read) {
    const auto self = weak.lock();
    if (!self || self->stopped_) return;
    if (read.ok() && !read->empty()) return self->Send(*read, records::BatchView::Parse(read->back())->next_offset());
    self->OnSent(read.ok() ? Error{ErrorCode::kTimedOut, "the records cannot be read yet"} : read.error(), {});
  });
}

// Sends one batch of the letters before `end`. A record that `originals` lacks gets a letter of headers only.
void DeadLetterWriter::Send(const std::vector<Bytes>& originals, Offset end) {
  const metadata::TopicPtr topic = queue_.image->FindTopic(settings_.dead_letter_topic);
  if (!topic) return OnTopicUnusable({ErrorCode::kUnknownTopic, "the topic does not exist"});
  if (!metadata::TakesDeadLetters(*topic))
    return OnTopicUnusable({ErrorCode::kPolicyViolation, "the topic lacks errors.deadletterqueue.group.enable=true"});
  warned_ = false;

  const bool needs_key = metadata::SettingsOf(topic->configs).compact;
  records::BatchBuilder batch({.codec = form_.compressed() ? records::Codec::kZstd : records::Codec::kNone});
  auto run = pending_.begin();
  Offset next = run->first;
  const auto add_before = [&](Offset limit, const records::RecordView& original) {
    while (run != pending_.end() && next < limit && batch.plain_bytes() < BatchBytes()) {
      AddLetter(batch, queue_, *run, next, original, needs_key);
      if (++next < run->end) continue;
      if (++run != pending_.end()) next = run->first;
    }
  };
  const size_t copied_max = CopiedBytesMax(queue_.partition.context().settings);
  const Status parsed = ForEachRecord(originals, copied_max, [&](Offset offset, const records::RecordView& record) {
    add_before(offset, {});
    add_before(offset + 1, record);
  });
  if (!parsed.ok()) return OnSent(parsed, {});
  add_before(end, {});

  const size_t index = static_cast<size_t>(queue_.partition.context().ref.partition.value) % topic->partitions.size();
  queue_.letters.Send(queue_.shard.executor, {topic->partitions[index].group, batch.Build()},
                      [weak = weak_from_this(), next](const Status& status) {
                        if (const auto self = weak.lock(); self && !self->stopped_) self->OnSent(status, next);
                      });
}

// Kafka gives such records up at once. Here they wait for a correction as long as they do not hinder the other records.
void DeadLetterWriter::OnTopicUnusable(const Error& why) {
  if (!crowded_ || settings_.waits_for_dead_letter_topic) return OnSent(why, {});
  if (!std::exchange(warned_, true)) {
    CHRONIK_LOG(kWarn) << "share group '" << Printable(queue_.group) << "' gives up records of "
                       << queue_.partition.context().name() << " without dead letters in '"
                       << Printable(settings_.dead_letter_topic) << "', from offset " << pending_.front().first.value
                       << " on: " << why.message;
  }
  OnSent({}, pending_.back().end);
}

void DeadLetterWriter::OnSent(const Status& status, Offset end) {
  if (!status.ok() && !CHRONIK_MUTANT(dead_letters_are_sent_once)) {
    if (form_.OnFailed(status.error().code)) return timer_.Start(Duration(0), [this] { Attempt(); });
    failures_ = std::min(failures_ + 1, kFailuresToReport);
    if (failures_ == kFailuresToReport)
      Report(std::format("share group '{}' cannot write the dead letters of {} to '{}': {}", Printable(queue_.group),
                         queue_.partition.context().name(), Printable(settings_.dead_letter_topic),
                         status.error().message));
    return timer_.Start(kLettersRetry, [this] { Attempt(); });
  }
  form_.OnWritten();
  if (std::exchange(failures_, 0) > 0) Report("");
  for (share::Run& run : pending_) {
    if (run.first >= end) break;
    const share::Run written{run.first, std::min(run.end, end)};
    run.first = written.end;
    last_written_ = written.first;
    on_written_(written);
  }
  std::erase_if(pending_, [](const share::Run& run) { return run.size() == 0; });
  if (!pending_.empty()) timer_.Start(Duration(0), [this] { Attempt(); });
}

void DeadLetterWriter::Report(const std::string& failure) const {
  queue_.letters.failures().Set(queue_.partition.context().ref.group, queue_.group, failure);
}

}  // namespace chronik::queues
