// SPDX-License-Identifier: Apache-2.0
#include "features/archive/horizon_search.h"

#include <algorithm>
#include <format>

#include "kernel/base/mutation.h"

namespace chronik::undelete {

std::optional<WallTime> HorizonSearch::Update(WallTime asked, const metadata::MetadataImage& image,
                                              uint64_t published_changes, const Reports& reports) {
  NoteArchived(image, reports);
  const std::optional<WallTime> earlier = Settle(image, published_changes, reports);
  if (round_) return std::nullopt;
  Begin(asked, image);
  return Settle(image, published_changes, reports).or_else([&earlier] { return earlier; });
}

// A manifest counts once it is published. It can go back, after a loss.
void HorizonSearch::NoteArchived(const metadata::MetadataImage& image, const Reports& reports) {
  for (const auto& [group, report] : reports.by_group) {
    const Offset end = report.done ? report.end : report.archived.end;
    Offset& known = archived_.try_emplace(group, Offset(0)).first->second;
    known = report.archived.complete ? end : std::min(known, end);
  }
  std::erase_if(archived_, [&image](const auto& entry) { return !image.FindGroup(entry.first); });
}

void HorizonSearch::Begin(WallTime now, const metadata::MetadataImage& image) {
  Round& round = round_.emplace(now, image.changes());
  image.ForEachTopic([&round](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) round.awaited[partition.group] = Offset(INT64_MAX);
  });
}

// Any later end includes what a partition had when the round began, unless those records are lost.
std::optional<WallTime> HorizonSearch::Settle(const metadata::MetadataImage& image, uint64_t published_changes,
                                              const Reports& reports) {
  if (!round_) return std::nullopt;
  for (auto& [group, end] : round_->awaited) {
    if (const auto report = reports.by_group.find(group); report != reports.by_group.end())
      end = std::min(end, report->second.end);
  }
  std::erase_if(round_->awaited, [&](const auto& entry) {
    const auto known = archived_.find(entry.first);
    return known != archived_.end() ? known->second >= entry.second : !image.FindGroup(entry.first);
  });
  const bool waits = !round_->awaited.empty() && !CHRONIK_MUTANT(horizon_passes_a_stuck_partition);
  if (waits || published_changes < round_->changes) return std::nullopt;
  const WallTime reached = round_->begun;
  round_.reset();
  return reached;
}

std::string HorizonSearch::Awaited(const metadata::MetadataImage& image) const {
  if (!round_ || round_->awaited.empty()) return "the metadata";
  const std::optional<metadata::GroupMembership> found = image.FindGroup(round_->awaited.begin()->first);
  if (!found) return "a deleted topic";
  return std::format("{}-{}", image.FindTopic(found->topic)->name, found->partition.value);
}

}  // namespace chronik::undelete
