// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/offsets.h"

#include "kernel/base/invariant.h"

namespace chronik::groups {

size_t GroupOffsets::BytesOf(const std::string& topic, const std::string& metadata) {
  constexpr size_t kEntryBytes = 208;
  return kEntryBytes + topic.size() + metadata.size();
}

size_t GroupOffsets::bytes() const {
  constexpr size_t kSightBytes = 128;
  return bytes_ + (first_sights_.size() * kSightBytes);
}

bool GroupOffsets::Put(Entries& entries, const PartitionName& partition, Entry entry) {
  if (const CommittedOffset& value = entry.value; value.topic && value.first_partitions > 0)
    first_sights_[partition.first] = {*value.topic, value.first_partitions};
  const auto [at, added] = entries.try_emplace(partition);
  if (!added) bytes_ -= BytesOf(partition.first, at->second.value.metadata);
  bytes_ += BytesOf(partition.first, entry.value.metadata);
  std::swap(at->second, entry);  // an assignment could keep the buffer of longer metadata
  return added;
}

bool GroupOffsets::Drop(Entries& entries, const PartitionName& partition) {
  const auto dropped = entries.extract(partition);
  if (dropped) bytes_ -= BytesOf(partition.first, dropped.mapped().value.metadata);
  return !dropped.empty();
}

void GroupOffsets::Commit(const PartitionName& partition, CommittedOffset value, uint64_t order) {
  Put(committed_, partition, {std::move(value), order, 0});
}

void GroupOffsets::AddPending(ProducerId producer, const PartitionName& partition, CommittedOffset value,
                              uint64_t order) {
  const bool added = Put(pending_[producer], partition, {std::move(value), order, 0});
  if (!added) return;
  ++pending_counts_[partition];
  ++pending_size_;
}

void GroupOffsets::Uncount(const PartitionName& partition) {
  const auto count = pending_counts_.find(partition);
  CHRONIK_CHECK(count != pending_counts_.end()) << "a pending offset that was not counted";
  --pending_size_;
  if (--count->second == 0) pending_counts_.erase(count);
}

void GroupOffsets::Erase(const PartitionName& partition) {
  if (Drop(committed_, partition) && !HasCommitted(partition.first)) first_sights_.erase(partition.first);
  if (!HasPending(partition)) return;
  for (auto producer = pending_.begin(); producer != pending_.end();) {
    if (Drop(producer->second, partition)) Uncount(partition);
    producer = producer->second.empty() ? pending_.erase(producer) : std::next(producer);
  }
}

void GroupOffsets::LimitPending(const PartitionName& partition, Offset end) {
  for (auto& [producer, entries] : pending_) {
    const auto found = entries.find(partition);
    if (found == entries.end() || found->second.value.offset <= end.value) continue;
    found->second.value.offset = end.value;
    found->second.value.leader_epoch = -1;
  }
}

void GroupOffsets::EndTransaction(ProducerId producer, bool commit) {
  const auto found = pending_.find(producer);
  if (found == pending_.end()) return;
  for (auto& [partition, entry] : found->second) {
    Uncount(partition);
    bytes_ -= BytesOf(partition.first, entry.value.metadata);
    if (!commit) continue;
    const auto held = committed_.find(partition);
    if (held == committed_.end() || held->second.order < entry.order) Put(committed_, partition, std::move(entry));
  }
  pending_.erase(found);
}

void GroupOffsets::NoteSight(const std::string& topic, FirstSight sight) {
  FirstSight& known = first_sights_.try_emplace(topic, sight).first->second;
  if (known.topic != sight.topic) known = sight;
}

void GroupOffsets::DropSights(const std::function<bool(const std::string&)>& is_in_use) {
  std::erase_if(first_sights_, [&](const auto& one) { return !HasCommitted(one.first) && !is_in_use(one.first); });
}

const GroupOffsets::FirstSight* GroupOffsets::FirstSightOf(const std::string& topic) const {
  const auto found = first_sights_.find(topic);
  return found == first_sights_.end() ? nullptr : &found->second;
}

std::set<std::string> GroupOffsets::Topics() const {
  std::set<std::string> topics;
  for (auto next = committed_.begin(); next != committed_.end();
       next = committed_.upper_bound({next->first.first, INT32_MAX}))
    topics.insert(next->first.first);
  for (const auto& [topic, sight] : first_sights_) topics.insert(topic);
  return topics;
}

bool GroupOffsets::HasCommitted(const std::string& topic) const {
  const auto next = committed_.lower_bound({topic, INT32_MIN});
  return next != committed_.end() && next->first.first == topic;
}

const GroupOffsets::Entry* GroupOffsets::Find(const PartitionName& partition) const {
  const auto found = committed_.find(partition);
  return found == committed_.end() ? nullptr : &found->second;
}

}  // namespace chronik::groups
