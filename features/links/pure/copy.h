// SPDX-License-Identifier: Apache-2.0
// The copy of one partition, as its leader decides it. Pure.
//
// The driver fetches at Next, commits the entries that OnFetched returns, and reports the log to OnLog. Each prefix of
// those entries leaves a log from which any leader can go on. An offset holds the source's record or none, and the log
// is never truncated: a fetch that does not fit fails, and is tried again.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "features/links/pure/reports.h"
#include "features/links/pure/source.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/partition/entries/copied_log.h"

namespace chronik::link {

// When a copy gives up what it has kept; see Kept.
struct KeepRules {
  int64_t releases = 0;
  int64_t retention_ms = -1;
  bool is_protected = false;  // by deletion.protection: only retention_ms releases records
  bool lost_seed = false;     // the partition has a seed, which this node cannot read
  bool counts_missed = false;
};

class Copy {
 public:
  // A partition is drained once its source has had no new record for so long.
  static constexpr std::chrono::seconds kQuietTime{2};
  // A shorter delete.retention.ms is treated as this one.
  static constexpr std::chrono::minutes kTombstoneLifeMin{1};

  void SetKeepRules(const KeepRules& rules) { keep_rules_ = rules; }
  void OnLog(LocalLog log, WallTime now);
  // Fills in all but the partition's name.
  Position Next(WallTime now);
  // Like Next, but the source responds with its offsets only. A seed is read once they are known, because its first
  // entry has to say whether it brings records that the source lacks.
  Position AskForRange(WallTime now);
  // Checks that `log` is still the one that was fetched for.
  Result<std::vector<Entry>> OnFetched(const LocalLog& log, const Fetched& fetched, WallTime now);
  // Takes the error of OnFetched. A divergence is stored at once, because the source's retention and compaction remove
  // its evidence. It is cleared if the source turns out to have the records.
  std::vector<Entry> OnRefused(const Error& error) const;

  // A source that comes back from a backup may use a leader epoch twice. So after a failure or a pause, as at the
  // beginning, the last batch is fetched again and compared.
  void OnInterruption() { confirmed_ = watched_ = false; }
  // Whether the last fetch was for that only.
  bool confirming() const { return confirming_; }
  bool confirmed() const { return confirmed_; }
  // Whether the source had new records when it last responded.
  bool source_ahead() const { return source_ahead_; }
  bool has_begun() const { return log_.state || source_end_ >= Offset(0); }

  const LocalLog& log() const { return log_; }
  Offset next_offset() const { return std::max(log_.end, source_start_); }
  CopyReport Report(WallTime now) const;

 private:
  static constexpr uint32_t kFetchBytesMax = 8 << 20;
  static constexpr Offset kNoLimit{INT64_MAX};
  struct Sample {
    int64_t value = 0;
    WallTime time;
  };

  Result<std::vector<Entry>> OnSeeded(const Fetched& fetched, WallTime now);
  std::optional<CopyState> KeepUnproven(const Fetched& fetched, WallTime now) const;
  std::optional<CopyState> KeepProtected(const Fetched& fetched, WallTime now) const;
  std::optional<Kept> StillKept() const;
  Offset StartLimit(WallTime now) const;
  bool Keeps(WallTime now) const { return StartLimit(now) != kNoLimit; }
  Offset KeptBefore(WallTime now) const;
  std::optional<Missed> UnacceptedMissed() const;
  std::optional<Missed> MissedUpTo(Offset first) const;
  Status CheckSourceRange(const Fetched& fetched);
  Status Confirm(const Fetched& fetched);
  Status CheckTombstones(const std::vector<Bytes>& batches, WallTime now) const;
  std::vector<Entry> PlanEntries(std::vector<Bytes> batches, Offset first, CopyState state, WallTime now);
  void NoteSourceEnd(Offset end);

  LocalLog log_;
  KeepRules keep_rules_;
  Position asked_;
  WallTime asked_at_;
  uint32_t max_bytes_ = kFetchBytesMax;
  uint32_t confirm_bytes_ = 64 << 10;  // grows until the last batch fits
  Offset source_start_{0};
  Offset source_end_{-1};
  std::optional<Sample> goal_;       // an end of the source that the copy has yet to reach
  std::optional<WallTime> reached_;  // the time of the last goal that it did reach
  std::optional<WallTime> newest_record_;
  std::optional<WallTime> quiet_since_;
  bool source_behind_ = false;  // its last response ended before the copy
  bool source_ahead_ = false;
  bool quiet_ = false;
  bool confirmed_ = false;
  bool watched_ = false;  // the source has been checked since the last interruption
  bool confirming_ = false;
  std::optional<Sample> last_lag_;
  int64_t gain_per_second_ = 0;
};

}  // namespace chronik::link
