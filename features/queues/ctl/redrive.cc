// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/redrive.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <iostream>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "features/queues/ctl/dead_letters.h"
#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/redrive_lock.h"
#include "features/queues/ctl/rights.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

class Redrive {
 public:
  Redrive(const Globals& globals, std::string group, RedriveOptions options)
      : globals_(globals), group_(std::move(group)), options_(options) {}

  int Run();

 private:
  // The reference is valid until the next call.
  const KafkaCluster& RecentCluster();
  void Prepare();
  void TakePage(const LetterPage& page);
  // Makes `letter.job` the record to send, or returns why there is none.
  std::optional<std::string> RestoreJob(DeadLetter& letter);
  // The letters are consecutive ones of the queue, and have the same source.
  void Send(std::span<const DeadLetter> letters);
  void OnUnsendable(const DeadLetter& letter, const std::string& why);
  void Advance(int64_t next);
  void Report(bool complete) const;

  const Globals globals_;
  const std::string group_;
  const RedriveOptions options_;
  std::optional<KafkaCluster> cluster_;
  std::chrono::steady_clock::time_point cluster_read_;
  std::map<TopicPartition, int64_t> consumed_;
  std::optional<RedriveLock> lock_;  // none in a dry run
  TopicPartition reading_;
  uint64_t jobs_ = 0;
  uint64_t skipped_ = 0;
  bool blocked_ = false;  // a dry run has found a letter at which --execute would stop
};

int Redrive::Run() {
  Prepare();
  const std::string topic = DeadLetterTopicOf(globals_, group_);
  if (options_.execute) lock_.emplace(globals_, RecentCluster(), RedriveGroup(group_));
  try {
    ReadLetters(globals_, group_, topic, /*all=*/false, [this](const LetterPage& page) { TakePage(page); });
    if (blocked_)
      throw Failure(kFailed, "--execute stops at the first of these jobs, unless --skip-unsendable is given");
  } catch (const Failure&) {
    Report(/*complete=*/false);
    throw;
  }
  Report(/*complete=*/true);
  return kOk;
}

// With the metadata of the start, each request after a change of leader would fail once and wait for its retry.
const KafkaCluster& Redrive::RecentCluster() {
  if (!cluster_ || std::chrono::steady_clock::now() - cluster_read_ > std::chrono::seconds(2)) {
    cluster_.emplace(globals_);
    cluster_read_ = std::chrono::steady_clock::now();
  }
  return *cluster_;
}

void Redrive::Prepare() {
  WithCurrentLeaders(globals_, RecentCluster(), [this](const KafkaCluster& current) {
    consumed_ = Needing("describe", [&] { return CommittedOffsets(current, FindQueue(current, group_)); });
    const auto keeper = FindGroupIfAny(current, RedriveGroup(group_));
    if (keeper && keeper->type == "share")
      throw Failure(kFailed, "'" + keeper->id + "' is a share group, so it cannot keep the position of the redrive");
    return kOk;
  });
}

void Redrive::TakePage(const LetterPage& page) {
  // A letter without a copy is small, and its job may be large.
  constexpr size_t kBatchBytes = 256 << 10;
  reading_ = page.partition;
  Advance(page.first);  // fails before a job is sent if the position cannot be stored
  std::vector<DeadLetter> batch;
  size_t bytes = 0;
  for (DeadLetter letter : page.letters) {
    const std::optional<std::string> obstacle = RestoreJob(letter);
    if (!batch.empty() && (obstacle || batch.back().source != letter.source || bytes >= kBatchBytes)) {
      Send(std::exchange(batch, {}));
      bytes = 0;
    }
    if (obstacle) {
      OnUnsendable(letter, *obstacle);
      continue;
    }
    bytes += letter.job.value ? letter.job.value->size() : 0;
    batch.push_back(std::move(letter));
  }
  if (!batch.empty()) Send(batch);
  Advance(page.next);
}

std::optional<std::string> Redrive::RestoreJob(DeadLetter& letter) {
  if (lock_) lock_->Renew();
  // Any producer to the dead-letter topic can write a letter, so jobs go only to partitions that the queue consumes.
  if (!consumed_.contains(letter.source)) {
    if (!Needing("write", [&] { return TopicExists(RecentCluster(), letter.source.first); }))
      return "its topic does not exist";
    if (!RecentCluster().Partitions(letter.source.first).contains(letter.source)) return "its partition does not exist";
    return "the queue does not consume its partition (`queue create` adds a topic)";
  }
  if (letter.job.value) {
    if (letter.job.key == letter.place()) letter.job.key.reset();  // the broker's key for a compacted topic
    return std::nullopt;
  }
  RecordPage page =
      Needing("read", [&] { return FetchRecords(globals_, RecentCluster(), letter.source, letter.job.offset, 1); });
  if (page.records.empty() || page.records.front().offset != letter.job.offset)
    return "its letter has no copy, and its record is deleted";
  OwnedRecord& record = page.records.front();
  // A topic that was created again has other jobs at the same offsets.
  if (record.has_append_time && record.timestamp_ms > letter.job.timestamp_ms)
    return "its letter has no copy, and the record at that offset is newer than the letter";
  letter.job = std::move(record);
  return std::nullopt;
}

void Redrive::Send(std::span<const DeadLetter> letters) {
  if (lock_) {
    std::vector<OwnedRecord> jobs(letters.size());
    std::ranges::transform(letters, jobs.begin(), &DeadLetter::job);
    lock_->Renew();
    try {
      Needing("write", [&] { AppendRecords(globals_, RecentCluster(), letters.front().source, jobs); });
    } catch (const RecordsRefused& refused) {
      if (letters.size() == 1) return OnUnsendable(letters.front(), refused.what());
      Send(letters.first(letters.size() / 2));
      return Send(letters.subspan(letters.size() / 2));
    }
  }
  jobs_ += letters.size();
  try {
    Advance(letters.back().offset + 1);
  } catch (const Failure& failure) {
    throw Failure(failure.code,
                  std::format("{}; the next run may repeat the last {} jobs", failure.what(), letters.size()));
  }
}

void Redrive::OnUnsendable(const DeadLetter& letter, const std::string& why) {
  if (options_.skip_unsendable) {
    std::println(std::cerr, "chronikctl: skipping {}: {}", letter.place(), Printable(why));
    ++skipped_;
    return;
  }
  const std::string text = letter.place() + " cannot be sent back: " + why;
  if (options_.execute) throw Failure(kFailed, text + "; the next run starts there, and --skip-unsendable passes it");
  std::println(std::cerr, "chronikctl: {}", Printable(text));
  blocked_ = true;
}

void Redrive::Advance(int64_t next) {
  if (!lock_) return;
  lock_->Renew();
  lock_->Commit(reading_, next);
}

void Redrive::Report(bool complete) const {
  Json::Value out;
  out["group"] = group_;
  out["executed"] = options_.execute;
  out["complete"] = complete;
  out["jobs"] = jobs_;
  out["skipped"] = skipped_;
  std::string text = std::to_string(jobs_) + (options_.execute ? " jobs sent back" : " jobs to send back");
  if (skipped_ != 0) text += std::format(", {} skipped", skipped_);
  if (complete && !options_.execute) text += "; --execute does it";
  PrintOutcome(globals_, out, text);
}

}  // namespace

int QueueRedrive(const Globals& globals, const std::string& group, const RedriveOptions& options) {
  return Redrive(globals, group, options).Run();
}

}  // namespace chronik::ctl
