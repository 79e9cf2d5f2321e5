// SPDX-License-Identifier: Apache-2.0
// `chronikctl log salvage`: gives up the damaged entries of a partition that has no other replica. They become gaps, as
// after compaction, so every other record keeps its offset.
#include <algorithm>
#include <format>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/wire.h"
#include "kernel/log/gap.h"
#include "kernel/main/identity.h"
#include "kernel/records/batch.h"
#include "kernel/replica/checkpoint.h"
#include "tools/ctl/log.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/offline_store.h"
#include "tools/ctl/output.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

// Where an entry begins.
struct LogPoint {
  LogIndex index;
  Offset offset;
};

struct DamagedRange {
  LogPoint begin;
  LogPoint end;
};

// False: the entries from `from` on could be read until `visit` has stopped, or until the end.
bool MeetsDamage(OfflineStore& store, LogIndex from, const std::function<bool(const log::Entry&)>& visit) {
  const Status read = store.ForEach(from, visit);
  if (!read.ok() && read.error().code != ErrorCode::kCorrupt && read.error().code != ErrorCode::kStorage)
    throw Failure(kFailed, read.error().message);
  return !read.ok();
}

// The batches of the transactions that are open at a place in the log, by producer.
class UndecidedBatches {
 public:
  void Pass(const log::Entry& entry) {
    if (entry.meta.kind != raft::EntryKind::kData) return;
    const auto batch = records::BatchView::Parse(entry.body);
    if (!batch.ok() || !batch->is_transactional()) return;
    if (batch->is_control()) return void(batches_.erase(batch->producer_id()));
    batches_[batch->producer_id()].push_back(
        {{entry.meta.index, entry.meta.base_offset}, {entry.meta.index + 1, entry.meta.next_offset()}});
  }
  void MoveTo(std::vector<DamagedRange>& ranges) {
    for (const auto& [producer, batches] : std::exchange(batches_, {}))
      std::ranges::copy(batches, std::back_inserter(ranges));
  }

 private:
  std::map<ProducerId, std::vector<DamagedRange>> batches_;
};

// A damaged entry may have been an abort marker. So the transactions that are open before it are given up too, as their
// records would otherwise pass for committed.
std::vector<DamagedRange> FindDamagedRanges(OfflineStore& store, const log::Bounds& bounds) {
  std::vector<DamagedRange> ranges;
  UndecidedBatches undecided;
  LogPoint next{bounds.first_index, bounds.first_offset};
  const auto pass = [&](const log::Entry& entry) {
    undecided.Pass(entry);
    next = {entry.meta.index + 1, entry.meta.next_offset()};
    return true;
  };
  while (MeetsDamage(store, next.index, pass)) {
    LogPoint end{bounds.last_index + 1, bounds.next_offset};
    const auto stop = [&end](const log::Entry& sound) {
      end = {sound.meta.first_index(), sound.meta.base_offset};
      return false;
    };
    for (LogIndex index = next.index + 1; MeetsDamage(store, index, stop);) index = index + 1;
    if (end.index <= next.index) throw Failure(kFailed, "the log reads differently each time; check the disk");
    if (end.offset > next.offset) undecided.MoveTo(ranges);
    ranges.push_back({next, end});
    next = end;
  }
  std::ranges::sort(ranges, {}, [](const DamagedRange& range) { return range.begin.index; });
  return ranges;
}

// A gap has one term and a bounded span. Its body says that any producer so far may have had its last batch in it.
void AddGaps(DamagedRange range, const std::vector<raft::TermStart>& terms, ProducerId newest_producer,
             std::vector<log::Entry>& gaps) {
  WireWriter body;
  body.Put(newest_producer);
  for (LogPoint at = range.begin; at.index < range.end.index;) {
    const auto next_term = std::ranges::upper_bound(terms, at.index, {}, &raft::TermStart::first_index);
    LogPoint end = range.end;
    if (next_term != terms.end() && next_term->first_index < end.index)
      end = {next_term->first_index, next_term->first_offset};
    if (end.index - at.index > log::kGapSpanMax) end = {at.index + log::kGapSpanMax, at.offset};
    const raft::EntryMeta meta{.index = end.index - 1,
                               .term = std::prev(next_term)->term,
                               .base_offset = at.offset,
                               .offset_count = static_cast<uint32_t>(end.offset - at.offset),
                               .bytes = static_cast<uint32_t>(body.bytes().size()),
                               .kind = raft::EntryKind::kGap,
                               .skipped = static_cast<uint32_t>(end.index - 1 - at.index)};
    gaps.push_back({meta, -1, Bytes::Copy(body.bytes())});
    at = end;
  }
}

// Entries that no checkpoint covers may have changed the voters or the list of archived chunks.
void CheckStateSurvives(const metadata::MetadataImage& image, const log::OpenedGroup& log, LogIndex last_damaged) {
  if (image.broker_count() == 1 && image.archive_lease().renewals == 0) return;
  const auto checkpoint = replica::DecodeCheckpoint(log.checkpoint);
  if (checkpoint.ok() && last_damaged <= checkpoint->applied.index) return;
  throw Failure(kDamaged,
                std::format("entry {} is newer than the checkpoint, and may be about the partition's replicas or its "
                            "archive; restore a backup or the archive, or delete the topic. Nothing was changed",
                            last_damaged.value));
}

GroupId FindOnlyReplica(const metadata::MetadataImage& image, const LogSelector& selector, NodeId self) {
  const metadata::TopicPtr topic = image.FindTopic(selector.topic);
  if (!topic || selector.partition < 0 || std::cmp_greater_equal(selector.partition, topic->partitions.size())) {
    throw Failure(kNotFound, std::format("this node's metadata has no partition {} of topic '{}'", selector.partition,
                                         selector.topic));
  }
  const metadata::Partition& partition = topic->partitions[static_cast<size_t>(selector.partition)];
  if (partition.Holders() != std::vector{self})
    throw Failure(kFailed, "the partition has replicas on other nodes; start this node, and it is repaired from them");
  return partition.group;
}

std::string DescribeLoss(const LogSelector& selector, const std::vector<DamagedRange>& ranges) {
  constexpr size_t kRangesNamed = 10;
  int64_t records = 0;
  std::string named;
  for (size_t i = 0; i < ranges.size(); ++i) {
    const auto& [begin, end] = ranges[i];
    records += end.offset - begin.offset;
    if (i >= kRangesNamed || end.offset == begin.offset) continue;
    named += std::format("{}{} to {}", named.empty() ? " (offsets " : ", ", begin.offset.value, end.offset.value - 1);
  }
  if (!named.empty()) named += ranges.size() > kRangesNamed ? ", and more)" : ")";
  return std::format("{}-{} loses up to {}{}{}", selector.topic, selector.partition, records,
                     records == 1 ? " record" : " records", named);
}

}  // namespace

int LogSalvage(const Globals& globals, const LogSelector& selector, bool accept_loss) {
  OfflineStore store(globals);
  const auto identity = main::ReadIdentity(DataDirectory(globals));
  if (!identity.ok()) throw Failure(kFailed, identity.error().message);
  const auto image = store.ReadMetadata();
  if (!image.ok()) throw Failure(kDamaged, "the metadata group's log: " + image.error().message);
  const auto log = store.Open(FindOnlyReplica(**image, selector, identity->node));
  if (!log.ok()) throw Failure(kDamaged, log.error().message);
  const std::vector<DamagedRange> ranges = FindDamagedRanges(store, log->bounds);
  Json::Value out;
  out["given_up"] = Json::Value(Json::arrayValue);
  if (ranges.empty()) return PrintOutcome(globals, out, "no entry is damaged; nothing was changed");
  CheckStateSurvives(**image, *log, ranges.back().end.index - 1);
  const std::string loss = DescribeLoss(selector, ranges);
  if (!accept_loss) throw Failure(kFailed, loss + ". Nothing was changed. Copy the directory, then add --accept-loss");
  AnnounceLoss(loss);
  std::vector<log::Entry> gaps;
  for (const DamagedRange& range : ranges) {
    AddGaps(range, log->terms, ProducerId((*image)->next_producer_id().value - 1), gaps);
    Json::Value& given_up = out["given_up"].append(Json::Value());
    given_up["first_offset"] = Json::Int64{range.begin.offset.value};
    given_up["next_offset"] = Json::Int64{range.end.offset.value};
  }
  store.Rewrite(std::move(gaps), (*image)->cluster_version());
  if (!FindDamagedRanges(store, log->bounds).empty()) throw Failure(kDamaged, "the log is still damaged");
  return PrintOutcome(globals, out, "the damaged entries are given up; start the node");
}

}  // namespace chronik::ctl
