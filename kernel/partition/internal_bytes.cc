// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/internal_bytes.h"

#include <utility>

namespace chronik::partition {
namespace {

constexpr size_t kInternalBucketsMax = 256;

}  // namespace

void InternalBytes::Add(const raft::EntryMeta& entry) {
  if (entry.first_index() > end_ || entry.index < end_) {
    buckets_.clear();
    begin_ = entry.first_index();
  }
  end_ = entry.index + 1;
  if (entry.kind == raft::EntryKind::kData || entry.bytes == 0) return;
  buckets_.push_back({entry.index, entry.bytes});
  if (buckets_.size() >= kInternalBucketsMax) MergeBuckets();
}

void InternalBytes::Prepend(const InternalBytes& earlier) {
  if (earlier.end_ < begin_ || earlier.begin_ >= begin_) return;
  buckets_.insert(buckets_.begin(), earlier.buckets_.begin(), earlier.buckets_.end());
  begin_ = earlier.begin_;
}

void InternalBytes::DropBefore(LogIndex first) {
  std::erase_if(buckets_, [first](const Bucket& bucket) { return bucket.last < first; });
}

uint64_t InternalBytes::From(LogIndex first) const {
  uint64_t bytes = 0;
  for (const Bucket& bucket : buckets_) bytes += bucket.last >= first ? bucket.bytes : 0;
  return bytes;
}

// Any two neighbours exceed the limit afterwards, so about half of the buckets remain at most.
void InternalBytes::MergeBuckets() {
  const uint64_t limit = From(begin_) / (kInternalBucketsMax / 4);
  for (const Bucket& bucket : std::exchange(buckets_, {})) {
    if (buckets_.empty() || buckets_.back().bytes + bucket.bytes > limit) buckets_.emplace_back();
    buckets_.back() = {bucket.last, buckets_.back().bytes + bucket.bytes};
  }
}

}  // namespace chronik::partition
