// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/transaction_cut.h"

#include <algorithm>
#include <ranges>
#include <span>

#include "kernel/base/mutation.h"

namespace chronik::restore {
namespace {

using Commit = TransactionCut::Commit;
using Producer = TransactionCut::Producer;
using Tails = std::map<txn::PartitionName, ArchivedTail>;

constexpr std::chrono::seconds kClockSkew{2};  // between a coordinator and a partition's leader
// A coordinator's log that goes on for so long behind a marker, and does not mention it, has lost records.
constexpr std::chrono::minutes kLostDecisionAge{1};
// A producer id is replaced when its epochs are used up, and its coordinator then forgets it.
constexpr int16_t kExhaustedEpoch = INT16_MAX - 1;

std::chrono::milliseconds DistanceOf(const Commit& commit, WallTime time) {
  if (time < commit.decided) return commit.decided - time;
  return time - std::min(time, commit.completed.value_or(time));
}

// The commit markers of one producer in one partition.
struct MarkerMatch {
  std::map<size_t, Offset> decided;  // by the index of the commit
  std::vector<ArchivedMarker> others;
};

// `commits` are those of the partition. A marker follows the one before it, unless its time rules that out.
MarkerMatch MatchMarkers(const Producer& producer, std::span<const size_t> commits,
                         const std::vector<ArchivedMarker>& markers, bool from_first_offset) {
  MarkerMatch match;
  bool in_step = from_first_offset && !producer.unknown_until;
  for (const ArchivedMarker& marker : markers) {
    const auto distance = [&](size_t i) { return DistanceOf(producer.commits[commits[i]], marker.time); };
    const auto fits = [&](size_t i) {
      return i < commits.size() && producer.commits[commits[i]].epoch == marker.epoch;
    };
    while (!commits.empty() && producer.commits[commits.front()].epoch < marker.epoch) commits = commits.subspan(1);
    size_t next = 0;
    if (fits(0) && !(in_step && distance(0) <= kClockSkew)) {
      while (fits(next + 1) && distance(next + 1) < distance(next)) ++next;
    }
    const bool is_earlier = fits(next) && !in_step && producer.unknown_until &&
                            marker.time - *producer.unknown_until < distance(next) && distance(next).count() > 0;
    const bool is_later = fits(next) && !in_step && !from_first_offset && distance(next) > kClockSkew &&
                          marker.time > producer.last_change;
    if (!fits(next) || is_earlier || is_later) {
      match.others.push_back(marker);
      continue;
    }
    match.decided[commits[next]] = marker.offset;
    commits = commits.subspan(next + 1);
    in_step = true;
  }
  return match;
}

class CutSearch {
 public:
  CutSearch(const std::map<ProducerId, Producer>& producers, const std::map<PartitionId, WallTime>& coordinators,
            const Tails& tails, const CutLimits& limits)
      : producers_(producers), coordinators_(coordinators), tails_(tails), limits_(limits) {
    for (const WallTime time : std::views::values(coordinators)) newest_ = std::max(newest_, time);
    for (const auto& [name, tail] : tails) {
      for (const ArchivedMarker& marker : tail.markers) {
        newest_ = std::max(newest_, marker.time);
        if (marker.commit) markers_[marker.producer][name].push_back(marker);
      }
    }
  }

  Cut Run() {
    for (const auto& [id, producer] : producers_) Examine(producer, markers_[id]);
    for (const auto& [id, markers] : markers_) {
      if (!producers_.contains(id)) ExamineUnknown(markers);
    }
    if (!cut_.time || CHRONIK_MUTANT(restore_keeps_half_a_transaction)) return {};
    for (const Decided& one : decided_) {
      if (one.time >= *cut_.time) cut_.undone[*one.partition].insert(one.offset);
    }
    return cut_;
  }

 private:
  using Markers = std::map<txn::PartitionName, std::vector<ArchivedMarker>>;

  struct Decided {
    WallTime time;
    const txn::PartitionName* partition;
    Offset offset;
  };

  void CutAt(WallTime time) { cut_.time = std::min(cut_.time.value_or(time), time); }
  bool IsDoubtful(const ArchivedMarker& marker) const { return !marker.inherited && marker.time > limits_.whole_until; }
  // The marker's clock may be behind, but its decision came after `known_until`.
  void UndoUndecided(const txn::PartitionName& name, const ArchivedMarker& marker, WallTime known_until) {
    CutAt(std::max(marker.time, known_until + WallTime::duration(1)));
    cut_.undone[name].insert(marker.offset);
  }

  void Examine(const Producer& producer, Markers& markers) {
    for (const txn::PartitionName& name : std::views::keys(producer.commits_in)) markers.try_emplace(name);
    for (const auto& [name, own] : markers) {
      const auto listed = producer.commits_in.find(name);
      const auto commits = listed != producer.commits_in.end() ? std::span(listed->second) : std::span<const size_t>();
      const auto tail = tails_.find(name);
      const MarkerMatch match =
          MatchMarkers(producer, commits, own, tail != tails_.end() && tail->second.from_first_offset);
      for (const auto& [index, offset] : match.decided)
        decided_.push_back({producer.commits[index].decided, &name, offset});
      for (const ArchivedMarker& marker : match.others) {
        if (IsDoubtful(marker) && FollowsTheLog(producer, marker, commits, match))
          UndoUndecided(name, marker, producer.commits.empty() ? WallTime() : producer.commits.back().decided);
      }
      // A log has no holes, so only the commits behind the last marker can be missing.
      for (const size_t index : commits) {
        if (!match.decided.empty() && index <= match.decided.rbegin()->first) continue;
        if (!Reaches(name, producer.commits[index], !match.decided.empty())) CutAt(producer.commits[index].decided);
      }
    }
  }

  // Whether a marker without a decision is newer than the archive of its coordinator.
  bool FollowsTheLog(const Producer& producer, const ArchivedMarker& marker, std::span<const size_t> commits,
                     const MarkerMatch& match) const {
    if (marker.epoch < producer.last_epoch || marker.time + kLostDecisionAge < coordinators_.at(producer.coordinator))
      return false;
    if (marker.epoch > producer.last_epoch || !producer.unknown_until) return true;
    if (!match.decided.empty()) return marker.offset > match.decided.rbegin()->second;
    const bool was_idle = commits.empty() && producer.last_change == *producer.unknown_until;
    return marker.time > (was_idle ? producer.last_change + kClockSkew : producer.last_change);
  }

  // The coordinators have either forgotten the producer, or not uploaded their first record of it.
  void ExamineUnknown(const Markers& markers) {
    const auto is_new = [this](const ArchivedMarker& marker) {
      return IsDoubtful(marker) && marker.time > std::min(newest_ - limits_.upload_lag, limits_.horizon) &&
             marker.epoch < kExhaustedEpoch;
    };
    for (const auto& own : std::views::values(markers)) {
      if (!std::ranges::all_of(own, is_new)) return;
    }
    for (const auto& [name, own] : markers) {
      for (const ArchivedMarker& marker : own) UndoUndecided(name, marker, {});
    }
  }

  // Whether the archive of a partition goes beyond a commit whose marker it lacks. The marker has then been deleted,
  // alone or with its topic.
  bool Reaches(const txn::PartitionName& name, const Commit& commit, bool has_earlier_marker) const {
    const WallTime ended = commit.completed.value_or(commit.decided);
    if (commit.completed && ended <= limits_.whole_until) return true;
    const auto found = tails_.find(name);
    if (found == tails_.end()) return limits_.image_written > ended;
    const ArchivedTail& tail = found->second;
    const bool goes_on = tail.all_deleted || tail.newest_record > ended + kClockSkew;
    // The objects in a copy of the sink have the time of the copy. Behind the horizon, a recent manifest may be that
    // of old records.
    const bool is_overdue = ended + limits_.upload_lag < std::min(tail.written.value_or(newest_), newest_);
    if (is_overdue && (goes_on || ended <= limits_.horizon)) return true;
    return commit.completed && !has_earlier_marker && goes_on && tail.written > ended;
  }

  const std::map<ProducerId, Producer>& producers_;
  const std::map<PartitionId, WallTime>& coordinators_;
  const Tails& tails_;
  const CutLimits limits_;
  WallTime newest_ = {};
  std::map<ProducerId, Markers> markers_;
  std::vector<Decided> decided_;
  Cut cut_;
};

}  // namespace

void TransactionCut::AddRecord(PartitionId coordinator, WallTime time, const txn::Record& record) {
  newest_[coordinator] = std::max(newest_[coordinator], time);
  if (!record.value) return;
  const txn::Transaction& now = *record.value;
  const bool commits = now.state == txn::State::kPrepareCommit;
  // A coordinator's snapshot repeats the record.
  if (const auto open = committing_.find(record.id); open != committing_.end()) {
    if (commits) return;
    Producer& former = producers_.at(open->second);
    former.commits.back().completed = former.last_change = now.updated;
    committing_.erase(open);
  }
  const auto [entry, is_first] = producers_.try_emplace(now.producer, Producer{coordinator});
  Producer& producer = entry->second;
  if (is_first && (now.state != txn::State::kEmpty || now.epoch > 0)) {
    const bool is_open = commits || now.state == txn::State::kOngoing || now.state == txn::State::kPrepareAbort;
    producer.unknown_until = is_open ? now.started.value_or(now.updated) : now.updated;
  }
  producer.last_epoch = now.epoch;
  producer.last_change = now.updated;
  if (!commits) return;
  for (const txn::PartitionName& name : now.partitions) producer.commits_in[name].push_back(producer.commits.size());
  // The clock of a new coordinator may be behind, and the cut must keep the order of a producer's transactions.
  const WallTime decided =
      producer.commits.empty() ? now.updated : std::max(now.updated, producer.commits.back().decided);
  producer.commits.push_back({now.epoch, decided, std::nullopt});
  committing_[record.id] = now.producer;
}

WallTime TransactionCut::newest_record() const {
  return newest_.empty() ? WallTime() : std::ranges::max(std::views::values(newest_));
}

Cut TransactionCut::Find(const Tails& tails, const CutLimits& limits) const {
  return CutSearch(producers_, newest_, tails, limits).Run();
}

}  // namespace chronik::restore
