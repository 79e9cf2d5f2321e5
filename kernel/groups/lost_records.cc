// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/lost_records.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace chronik::groups {
namespace {

using AppliedLoss = AppliedLossesRecord::Loss;

// More than a partition lists, because a deposed leader's list may arrive late.
constexpr ptrdiff_t kAppliedLossesMax = 2 * kLogLossesMax;

AppliedLossesRecord::Key BlockOf(const LogsShortened::Partition& partition) {
  return {partition.topic_id, partition.partition / AppliedLossesRecord::kBlockPartitions};
}

size_t MemoryOf(const std::vector<AppliedLoss>& losses) {
  constexpr size_t kBlockBytes = 96;
  return losses.empty() ? 0 : kBlockBytes + (losses.size() * sizeof(AppliedLoss));
}

// The loss with the lowest end that `position` lies beyond, if there is one. A client may have read the new records
// before this coordinator heard of the loss. Its commit then shows that by its leader epoch, if it has one.
template <class Losses>
std::optional<LogLoss> LossBefore(const Losses& losses, const PartitionName& name, const CommittedOffset& position) {
  const auto topic = losses.find(name.first);
  if (topic == losses.end()) return std::nullopt;
  const auto found = topic->second.find(name.second);
  if (found == topic->second.end()) return std::nullopt;
  const LogsShortened::Partition& partition = found->second;
  if (position.topic.value_or(partition.topic_id) != partition.topic_id) return std::nullopt;
  std::optional<LogLoss> lowest;
  for (const LogLoss& loss : partition.losses) {
    const bool is_later = position.leader_epoch >= loss.epoch && position.leader_epoch <= partition.leader_epoch;
    if (!is_later && loss.end.value < (lowest ? lowest->end.value : position.offset)) lowest = loss;
  }
  return lowest;
}

}  // namespace

LostRecords::~LostRecords() {
  for (const auto& [key, losses] : applied_) *core_.options.total_bytes -= MemoryOf(losses);
}

Status LostRecords::Replay(ByteView key, std::optional<ByteView> value) {
  const Result<std::optional<LossRecord>> decoded = DecodeLossRecord(key, value);
  if (!decoded.ok()) return decoded.error();
  const std::optional<LossRecord>& record = *decoded;
  if (!record) return {};
  if (const auto* const applied = std::get_if<AppliedLossesRecord>(&*record)) Set(*applied);
  if (const auto* const limit = std::get_if<PendingLimitRecord>(&*record)) {
    if (Group* const group = core_.Find(limit->key.group))
      group->offsets.LimitPending({limit->key.topic, limit->key.partition}, limit->end);
  }
  return {};
}

LostRecords::NewLosses LostRecords::NotApplied(const LogsShortened& request) const {
  NewLosses losses;
  for (const LogsShortened::Partition& partition : request.partitions) {
    const auto block = applied_.find(BlockOf(partition));
    LogsShortened::Partition rest = partition;
    std::erase_if(rest.losses, [&](const LogLoss& loss) {
      return block != applied_.end() && std::ranges::any_of(block->second, [&](const AppliedLoss& applied) {
               return applied.partition == partition.partition && applied.epoch == loss.epoch;
             });
    });
    if (!rest.losses.empty()) losses[partition.topic][partition.partition] = std::move(rest);
  }
  return losses;
}

bool LostRecords::HasApplied(const LogsShortened& request) const { return NotApplied(request).empty(); }

// The losses are noted last. If an append fails, the next coordinator applies them again, and no commit lies between.
void LostRecords::Apply(const LogsShortened& request) {
  const NewLosses losses = NotApplied(request);
  if (losses.empty()) return;
  std::vector<std::string> names;
  for (const auto& [name, group] : core_.groups()) names.push_back(name);
  for (const std::string& name : names) ApplyTo(*core_.Find(name), losses);
  NoteApplied(losses);
}

// A consumer that assigns its partitions itself cannot be made to join again.
std::optional<OffsetCommit> LostRecords::Lowered(const OffsetCommit& request) const {
  std::optional<OffsetCommit> lowered;
  if (applied_.empty() || request.generation >= 0) return lowered;
  for (size_t t = 0; t < request.topics.size(); ++t) {
    const OffsetCommit::Topic& named = request.topics[t];
    const std::optional<Topics::Topic> topic = topics_.Find(named.name);
    for (size_t p = 0; topic && p < named.partitions.size(); ++p) {
      const std::optional<Offset> end = EndBefore(topic->id, named.partitions[p]);
      if (!end) continue;
      OffsetCommit::Partition& position = (lowered ? *lowered : lowered.emplace(request)).topics[t].partitions[p];
      position.offset = end->value;
      position.leader_epoch = -1;
    }
  }
  return lowered;
}

// The lowest end of the losses that came after the position was read, if it lies beyond that. No leader has epoch 0,
// which some clients send in place of none.
std::optional<Offset> LostRecords::EndBefore(const TopicId& topic, const OffsetCommit::Partition& position) const {
  const auto block = applied_.find({topic, position.partition / AppliedLossesRecord::kBlockPartitions});
  if (block == applied_.end() || position.leader_epoch <= 0) return std::nullopt;
  Offset end(position.offset);
  for (const AppliedLoss& loss : std::views::reverse(block->second)) {
    if (loss.partition != position.partition) continue;
    if (loss.epoch <= position.leader_epoch) break;
    end = std::min(end, loss.end);
  }
  return end.value < position.offset ? std::optional(end) : std::nullopt;
}

// Members of a share group hold no position.
void LostRecords::ApplyTo(Group& group, const NewLosses& losses) {
  if (group.share() == nullptr && group.HasMembers()) {
    for (const auto& [topic, partitions] : losses)
      offsets_.RestartReaders(group, topic, "topic '" + topic + "' may have lost records");
  }
  LowerCommitted(group, losses);
  LowerPending(group, losses);
  core_.End(&group);
}

// The record wins over a pending offset. That one continues the committed offset, so it would be lowered as far.
void LostRecords::LowerCommitted(Group& group, const NewLosses& losses) {
  std::vector<OffsetRecord> lowered;
  for (const auto& [name, entry] : group.offsets.committed()) {
    const std::optional<LogLoss> loss = LossBefore(losses, name, entry.value);
    if (!loss) continue;
    CommittedOffset value = entry.value;
    value.offset = loss->end.value;
    value.leader_epoch = -1;
    lowered.push_back({{group.name, name.first, name.second}, std::move(value)});
  }
  for (OffsetRecord& record : lowered) {
    core_.Emit(std::move(record));
    core_.Split(group);
  }
}

void LostRecords::LowerPending(Group& group, const NewLosses& losses) {
  std::map<PartitionName, LogLoss> limits;
  for (const auto& [producer, entries] : group.offsets.pending()) {
    for (const auto& [name, entry] : entries) {
      if (const std::optional<LogLoss> loss = LossBefore(losses, name, entry.value)) limits[name] = *loss;
    }
  }
  for (const auto& [name, loss] : limits) {
    core_.EmitEncoded(
        EncodeLossRecord(PendingLimitRecord{{group.name, name.first, name.second}, loss.epoch, loss.end}));
    group.offsets.LimitPending(name, loss.end);
    core_.Split(group);
  }
}

void LostRecords::NoteApplied(const NewLosses& losses) {
  std::map<AppliedLossesRecord::Key, Applied> changed;
  for (const auto& [topic, partitions] : losses) {
    for (const auto& [index, partition] : partitions) {
      const AppliedLossesRecord::Key key = BlockOf(partition);
      Applied& block = changed.try_emplace(key, applied_[key]).first->second;
      for (const LogLoss& loss : partition.losses) {
        if (std::ranges::count(block, index, &AppliedLoss::partition) == kAppliedLossesMax)
          block.erase(std::ranges::find(block, index, &AppliedLoss::partition));
        block.push_back({index, loss.epoch, loss.end});
      }
    }
  }
  for (auto& [key, block] : changed) Emit({key, std::move(block)});
  core_.End(nullptr);
}

void LostRecords::Renew() {
  for (const auto& [key, losses] : applied_) Emit({key, losses});
  core_.End(nullptr);
}

void LostRecords::Forget(const TopicId& deleted) {
  if (!topics_.Find(deleted)) EraseIf([&deleted](const TopicId& topic) { return topic == deleted; });
}

bool LostRecords::HasOrphans() const {
  return std::ranges::any_of(applied_, [this](const auto& block) { return !topics_.Find(block.first.topic); });
}

void LostRecords::DropOrphans() {
  EraseIf([this](const TopicId& topic) { return !topics_.Find(topic); });
}

void LostRecords::EraseIf(const std::function<bool(const TopicId&)>& is_gone) {
  std::vector<AppliedLossesRecord::Key> gone;
  for (const auto& [key, losses] : applied_) {
    if (is_gone(key.topic)) gone.push_back(key);
  }
  for (const AppliedLossesRecord::Key& key : gone) Emit({key, {}});
  core_.End(nullptr);
}

void LostRecords::Emit(const AppliedLossesRecord& record) {
  if (!core_.HasRoomFor(core_.options.max_append_bytes / 2)) core_.End(nullptr);
  core_.EmitEncoded(EncodeLossRecord(record));
  Set(record);
}

void LostRecords::Set(const AppliedLossesRecord& record) {
  Applied& known = applied_[record.key];
  *core_.options.total_bytes += MemoryOf(record.losses) - MemoryOf(known);
  known = record.losses;
  if (known.empty()) applied_.erase(record.key);
}

}  // namespace chronik::groups
