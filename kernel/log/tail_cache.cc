// SPDX-License-Identifier: Apache-2.0
#include "kernel/log/tail_cache.h"

#include "kernel/base/invariant.h"

namespace chronik::log {

CachedTail::CachedTail(TailCache& cache) : cache_(&cache), id_(cache.Register(this)) {}

CachedTail::~CachedTail() {
  for (size_t i = 0; i < entries_.size(); ++i) cache_->Removed(entries_[i]);
  cache_->Forget(this);
}

void CachedTail::Append(const Entry& entry) {
  while (!entries_.empty() && entries_.back().meta.index >= entry.meta.first_index()) {
    cache_->Removed(entries_.back());
    entries_.pop_back();
  }
  if (!entries_.empty()) {
    const raft::EntryMeta& last = entries_.back().meta;
    CHRONIK_CHECK(last.index + 1 == entry.meta.first_index() && last.next_offset() == entry.meta.base_offset)
        << "entry " << entry.meta.index << " at offset " << entry.meta.base_offset << " after entry " << last.index
        << " which ends at offset " << last.next_offset();
  }
  entries_.push_back(entry);
  cache_->Added(this, entry);
}

void CachedTail::Replace(const Entry& entry) {
  const Entry* const cached = At(entry.meta.index);
  if (cached == nullptr || cached->meta.term != entry.meta.term) return;
  if (entry.meta.is_gap() || cached->meta.is_gap()) return EvictThrough(std::min(entry.meta.index, unpinned_));
  Entry& old = entries_[PositionOf(entry.meta.index)];
  cache_->Replaced(old, entry);
  old = entry;
}

void CachedTail::EvictThrough(LogIndex index) {
  for (; !empty() && front().meta.index <= index; ++cache_->stale_rows_) EvictFront();
  cache_->SweepStaleRows();
}

void CachedTail::Clear() {
  for (size_t i = 0; i < entries_.size(); ++i) cache_->Removed(entries_[i]);
  entries_.clear();
}

void CachedTail::Unpin(LogIndex index) {
  if (index <= unpinned_) return;
  if (!entries_.empty()) {
    const LogIndex end = std::min(index, passed_over_) + 1;
    for (const Entry* entry = At(std::max(unpinned_ + 1, front().meta.index));
         entry != nullptr && entry->meta.index < end; entry = At(entry->meta.index + 1))
      cache_->AddRow(cache_->unpinned_, this, entry->meta.index);
  }
  unpinned_ = index;
}

const Entry* CachedTail::At(LogIndex index) const {
  if (entries_.empty() || index < front().meta.first_index() || index > back().meta.index) return nullptr;
  return &entries_[PositionOf(index)];
}

// The first guess is right unless a gap follows the entry.
size_t CachedTail::PositionOf(LogIndex index) const {
  size_t last = entries_.size() - 1;
  size_t first = last - std::min<size_t>(last, back().meta.index - index);
  for (size_t probe = first; first < last; probe = first + (last - first) / 2)
    entries_[probe].meta.index < index ? void(first = probe + 1) : void(last = probe);
  return first;
}

const Entry* CachedTail::Find(Offset offset) const {
  if (entries_.empty() || offset < entries_.front().meta.base_offset) return nullptr;
  size_t first = 0;  // that may hold it
  for (size_t end = entries_.size(); first < end;) {
    const size_t middle = first + (end - first) / 2;
    entries_[middle].meta.next_offset() <= offset ? void(first = middle + 1) : void(end = middle);
  }
  return first == entries_.size() ? nullptr : &entries_[first];
}

void CachedTail::EvictFront() {
  cache_->Removed(entries_.front());
  entries_.pop_front();
  entries_.ReleaseIfEmpty();
}

uint64_t TailCache::Register(CachedTail* tail) {
  tails_.emplace(++last_id_, tail);
  return last_id_;
}

void TailCache::Added(CachedTail* tail, const Entry& entry) {
  bytes_ += entry.body.size() + kEntryOverheadBytes;
  AddRow(rows_, tail, entry.meta.index);
  Evict();
}

void TailCache::AddRow(std::deque<Row>& rows, CachedTail* tail, LogIndex index) {
  rows.push_back({tail->id_, index});
  ++tail->rows_;
}

// Leaves its rows to Evict: many logs may close at once, and to look for them each time would stop the shard. They are
// swept out once they are more than half.
void TailCache::Forget(CachedTail* tail) {
  tails_.erase(tail->id_);
  dead_rows_ += tail->rows_;
  if (dead_rows_ <= (rows_.size() + unpinned_.size()) / 2) return;
  for (std::deque<Row>* rows : {&rows_, &unpinned_})
    std::erase_if(*rows, [&](const Row& row) { return !tails_.contains(row.tail); });
  dead_rows_ = 0;
}

// Evict would remove these rows too, but it does not run while compaction keeps the cache below its budget.
void TailCache::SweepStaleRows() {
  if (stale_rows_ <= (rows_.size() + unpinned_.size()) / 2) return;
  const auto sweep = [this](const Row& row) {
    const auto found = tails_.find(row.tail);
    if (found == tails_.end() || found->second->At(row.index) != nullptr) return false;
    --found->second->rows_;
    return true;
  };
  for (std::deque<Row>* rows : {&rows_, &unpinned_}) std::erase_if(*rows, sweep);
  stale_rows_ = 0;
}

// Passes over what waits for the disk or a majority: one log that has neither must not keep all others in memory.
void TailCache::Evict() {
  while (bytes_ > budget_bytes_ && !(unpinned_.empty() && rows_.empty())) {
    std::deque<Row>& rows = unpinned_.empty() ? rows_ : unpinned_;
    const auto [id, index] = rows.front();
    rows.pop_front();
    const auto found = tails_.find(id);
    if (found == tails_.end()) {
      --dead_rows_;
      continue;
    }
    CachedTail* const tail = found->second;
    --tail->rows_;
    const bool gone = tail->empty() || tail->front().meta.index > index || tail->back().meta.index < index;
    if (gone) continue;
    if (index > tail->unpinned_) {
      tail->passed_over_ = std::max(tail->passed_over_, index);
    } else {
      tail->EvictFront();
    }
  }
}

}  // namespace chronik::log
