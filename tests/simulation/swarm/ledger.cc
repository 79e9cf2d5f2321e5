// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/ledger.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "tests/simulation/brokers/history.h"

namespace chronik::sim::swarm {
namespace {

// More than a record's share of its batch, of a transaction marker and of the internal entries around it.
constexpr int64_t kRecordOverheadBytes = 400;

Error Wrong(const Ledger::Partition& partition, Offset offset, const std::string& what) {
  return {ErrorCode::kCorrupt, partition.topic + ", group " + std::to_string(partition.ref.group.value) + ", offset " +
                                   std::to_string(offset.value) + ": " + what};
}

bool IsAbortedByRestore(const Scan& scan, Offset offset) { return scan.archive_end && scan.aborted.contains(offset); }

bool IsOpenInArchive(const Scan& scan, Offset offset) {
  return IsAbortedByRestore(scan, offset) && scan.aborted.at(offset) >= *scan.archive_end;
}

}  // namespace

Status Ledger::Place(GroupId group, uint64_t number, Offset offset) {
  Partition& partition = partitions.at(group);
  const auto record = partition.records.find(number);
  if (record == partition.records.end()) return Wrong(partition, offset, "no client has sent this record");
  if (std::exchange(record->second.offset, offset).value_or(offset) != offset)
    return Wrong(partition, offset, "the record has two offsets");
  if (partition.log.try_emplace(offset, number).first->second == number) return {};
  return Wrong(partition, offset, "the offset has two records");
}

Status Ledger::Decide(uint64_t transaction, Outcome outcome) {
  if (transaction == 0) return {};
  const Outcome known = std::exchange(transactions[transaction], outcome);
  if (known == Outcome::kUnknown || known == outcome) return {};
  return Error{ErrorCode::kCorrupt, "transaction " + std::to_string(transaction) + " is both committed and aborted"};
}

Ledger::Outcome Ledger::OutcomeOf(const Record& record) const {
  return record.transaction == 0 ? Outcome::kCommitted : transactions.at(record.transaction);
}

Offset Ledger::AckedEnd(GroupId group) const {
  const auto& log = partitions.at(group).log;
  return log.empty() ? Offset(0) : log.rbegin()->first + 1;
}

bool Ledger::MayBeCompacted(const Partition& partition, const Record& record, const Scan& scan) const {
  const auto supersedes = [&](const Record& other) {
    if (other.key != record.key || OutcomeOf(other) == Outcome::kNotCommitted) return false;
    if (!other.offset) return true;
    const bool restored = *other.offset < scan.end && !IsOpenInArchive(scan, *other.offset);
    return other.offset > record.offset && (!scan.archive_end || restored || circumstances_.archive_paused);
  };
  return partition.compacted &&
         (record.tombstone || std::ranges::any_of(std::views::values(partition.records), supersedes));
}

bool Ledger::IsOld(const Record& record, Instant now) const {
  return circumstances_.wrong_clocks || now - record.sent >= kRetentionTime;
}

// Whether the record at `offset` may have been deleted from a log that begins at `start`.
bool Ledger::IsDue(const Partition& partition, Offset offset, Offset start, Instant now) const {
  if (offset < partition.deleted_before || partition.deletes_tier) return true;
  if (partition.expires_by_age && IsOld(partition.records.at(partition.log.at(offset)), now)) return true;
  int64_t kept_bytes = 0;
  for (const auto& [later, record] : partition.records) {
    if (record.offset.value_or(start) > offset)
      kept_bytes += std::ssize(brokers::ValueOf(later)) + kRecordOverheadBytes;
  }
  return partition.expires_by_size && kept_bytes >= kRetentionBytes;
}

Status Ledger::CheckStart(const Partition& partition, const Scan& scan, Instant now) const {
  const auto gone =
      std::ranges::subrange(partition.log.begin(), partition.log.lower_bound(scan.start)) | std::views::reverse;
  const auto last_live = std::ranges::find_if(gone, [&](const auto& at) {
    const Record& record = partition.records.at(at.second);
    return OutcomeOf(record) == Outcome::kCommitted && !MayBeCompacted(partition, record, scan);
  });
  if (last_live != gone.end() && !IsDue(partition, last_live->first, scan.start, now))
    return Wrong(partition, scan.start, "the records before it are lost");
  if (gone.empty() || IsDue(partition, gone.front().first, scan.start, now)) return {};
  // A batch that was sent earlier and never acknowledged may follow the last known record, and have expired.
  const auto may_follow = [&](const Record& record) { return !record.offset && IsOld(record, now); };
  if (gone.front().first + 1 < scan.start && partition.expires_by_age &&
      std::ranges::any_of(std::views::values(partition.records), may_follow))
    return {};
  return Wrong(partition, gone.front().first, "it is out of range before its retention is due");
}

// The batch that begins a segment comes more than segment.ms after the one that began the segment before. As with
// Kafka, each replica has its own bounds, so the first step of another leader may be shorter.
Status Ledger::CheckStep(const Partition& partition, const Scan& scan) const {
  const Offset start = scan.start;
  const bool from_a_bound =
      !circumstances_.late_segments && (partition.start == Offset(0) || partition.term_before_step == scan.term);
  const bool by_retention =
      start > partition.start && (partition.start > partition.deleted_before || partition.deleted_before == Offset(0));
  const bool by_segment = !partition.other_steps && !partition.compacted && !circumstances_.scarce_space;
  const bool known = partition.log.contains(partition.start) && partition.log.contains(start);
  if (!by_retention || !by_segment || !from_a_bound || !known || circumstances_.wrong_clocks) return {};
  const Record& first = partition.records.at(partition.log.at(partition.start));
  const Record& next = partition.records.at(partition.log.at(start));
  if (!next.acked || *next.acked - first.sent > kSegmentTime) return {};
  return Wrong(partition, start, "retention has cut the segment from " + std::to_string(partition.start.value));
}

Status Ledger::NoteRestored(uint64_t transaction, bool visible) {
  if (transaction == 0 || circumstances_.wrong_clocks) return {};
  if (restored_transactions.try_emplace(transaction, visible).first->second == visible) return {};
  return Error{ErrorCode::kCorrupt, "a part of transaction " + std::to_string(transaction) + " is restored"};
}

// Compaction turns committed records into plain ones, which no restore can abort.
Status Ledger::CheckRestored(const Partition& partition, const Scan& scan) {
  for (const auto& [offset, number] : partition.log) {
    const bool visible = scan.records.contains(offset);
    const bool absent = offset >= *scan.archive_end || scan.aborted.contains(offset);
    if (visible ? !partition.compacted : absent)
      CHRONIK_RETURN_IF_ERROR(NoteRestored(partition.records.at(number).transaction, visible));
  }
  return {};
}

Status Ledger::Check(GroupId group, const Scan& scan, Instant now) {
  Partition& partition = partitions.at(group);
  CHRONIK_RETURN_IF_ERROR(CheckStart(partition, scan, now));
  CHRONIK_RETURN_IF_ERROR(CheckStep(partition, scan));
  if (scan.start != partition.start) partition.term_before_step = partition.term;
  partition.term = scan.term;
  partition.start = scan.start;
  for (const auto& [offset, number] : scan.records) {
    CHRONIK_RETURN_IF_ERROR(Place(group, number, offset));
    CHRONIK_RETURN_IF_ERROR(Decide(partition.records.at(number).transaction, Outcome::kCommitted));
  }
  for (const auto& [offset, number] : partition.log) {
    if (offset < scan.start || offset >= scan.end || scan.records.contains(offset)) continue;
    const Record& record = partition.records.at(number);
    if (IsAbortedByRestore(scan, offset) || MayBeCompacted(partition, record, scan)) continue;
    if (OutcomeOf(record) == Outcome::kCommitted) return Wrong(partition, offset, "an acknowledged record is lost");
    transactions[record.transaction] = Outcome::kNotCommitted;
  }
  return scan.archive_end ? CheckRestored(partition, scan) : Status();
}

std::set<Offset> Ledger::Resurrected(GroupId group, const Scan& scan) const {
  const Partition& partition = partitions.at(group);
  if (!partition.compacted) return {};  // Check reports a missing tombstone as lost
  std::map<uint64_t, Offset> live;
  for (const auto& [offset, number] : scan.records) {
    const Record& record = partition.records.at(number);
    record.tombstone ? void(live.erase(record.key)) : void(live[record.key] = offset);
  }
  std::set<Offset> resurrected;
  for (const auto& [offset, number] : partition.log) {
    const Record& record = partition.records.at(number);
    const bool deletes = record.tombstone && offset < scan.end && OutcomeOf(record) == Outcome::kCommitted &&
                         !IsAbortedByRestore(scan, offset);
    if (deletes && live.contains(record.key) && live[record.key] < offset) resurrected.insert(live[record.key]);
  }
  return resurrected;
}

Status Ledger::Deliver(GroupId group, uint64_t number, Offset offset, Instant asked) {
  CHRONIK_RETURN_IF_ERROR(Place(group, number, offset));
  const Partition& partition = partitions.at(group);
  if (partition.settled.contains(offset) && partition.settled.at(offset) < asked)
    return Wrong(partition, offset, "the share group gets a record that it has settled");
  return Decide(partition.records.at(number).transaction, Outcome::kCommitted);
}

Status Ledger::CheckQueue(GroupId group, const Scan& done, const std::set<std::string>* letters) const {
  const Partition& partition = partitions.at(group);
  for (const auto& [offset, number] : partition.log) {
    const Record& record = partition.records.at(number);
    if (offset < done.start || offset >= done.end || OutcomeOf(record) != Outcome::kCommitted) continue;
    const bool skipped = !partition.attempted.contains(offset);
    const bool lacks_letter = letters != nullptr && IsRejected(number) &&
                              !letters->contains(LetterOf(partition.topic, partition.ref.partition, offset));
    if ((skipped || lacks_letter) && !MayBeCompacted(partition, record, done))
      return Wrong(partition, offset, skipped ? "the share group has skipped it" : "it has no dead letter");
  }
  return {};
}

}  // namespace chronik::sim::swarm
