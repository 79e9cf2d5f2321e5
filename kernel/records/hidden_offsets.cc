// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/hidden_offsets.h"

#include <algorithm>
#include <utility>

#include "kernel/records/control.h"

namespace chronik::records {

void HiddenOffsets::Apply(const BatchView& batch, Offset base_offset) {
  const bool is_data = batch.is_transactional() && !batch.is_control();
  const ProducerId before = std::exchange(tail_producer_, is_data ? batch.producer_id() : kNoProducerId);
  if (before != batch.producer_id()) tail_begin_ = base_offset;
  if (!batch.is_control()) return;
  const Result<EndMarker> marker = ParseEndMarker(batch);
  const bool aborts_tail = marker.ok() && !marker->commit && before != kNoProducerId;
  Hide(aborts_tail ? tail_begin_ : base_offset, base_offset + 1);
}

void HiddenOffsets::Hide(Offset begin, Offset end) {
  // A log that has lost its end uses those offsets again.
  while (!empty() && stretches_.back().end > begin) stretches_.pop_back();
  if (!empty() && stretches_.back().end == begin) {
    stretches_.back().end = end;
    return;
  }
  if (stretches_.size() == kStretchesMax) MergeTwo();
  stretches_.push_back({begin, end});
}

// Merges the neighbours that are shortest for their age, so that the recent past stays exact.
void HiddenOffsets::MergeTwo() {
  const auto cost = [this](size_t i) {
    const Offset begin = stretches_[i].begin;
    return static_cast<double>(stretches_[i + 1].end - begin) / static_cast<double>(stretches_.back().end - begin);
  };
  size_t cheapest = 0;
  for (size_t i = 1; i + 1 < stretches_.size(); ++i) {
    if (cost(i) < cost(cheapest)) cheapest = i;
  }
  const auto first = stretches_.begin() + static_cast<ptrdiff_t>(cheapest);
  const Stretch& second = *std::next(first);
  *first = {first->begin, second.end, first->records + (second.begin - first->end) + second.records};
  stretches_.erase(std::next(first));
}

bool HiddenOffsets::IsKnownMarker(Offset offset) const {
  return std::ranges::binary_search(stretches_, offset + 1, {}, &Stretch::end);
}

uint64_t HiddenOffsets::RecordsIn(Offset from, Offset end) const {
  int64_t records = std::max<int64_t>(end - from, 0);
  for (const Stretch& stretch : stretches_) {
    const int64_t overlap = std::min(end, stretch.end) - std::max(from, stretch.begin);
    if (overlap <= 0) continue;
    const double share = static_cast<double>(overlap) / static_cast<double>(stretch.end - stretch.begin);
    records -= overlap - static_cast<int64_t>(share * static_cast<double>(stretch.records));
  }
  return static_cast<uint64_t>(records);
}

void HiddenOffsets::Encode(WireWriter& out) const {
  out.PutVarint(stretches_.size());
  Offset last(0);
  for (const Stretch& stretch : stretches_) {
    for (const int64_t count : {stretch.begin - last, stretch.end - stretch.begin, stretch.records})
      out.PutVarint(static_cast<uint64_t>(count));
    last = stretch.end;
  }
}

HiddenOffsets HiddenOffsets::Decode(WireReader& in) {
  const auto take = [&in](int64_t most) {
    const uint64_t count = in.TakeVarint();
    if (std::cmp_greater(count, most)) in.Fail();
    return in.ok() ? static_cast<int64_t>(count) : 0;
  };
  HiddenOffsets decoded;
  Offset end(0);
  for (int64_t left = take(kStretchesMax); left > 0 && in.ok(); --left) {
    const Offset begin = end + take(INT64_MAX - end.value);
    end = begin + take(INT64_MAX - begin.value);
    decoded.stretches_.push_back({begin, end, take(end - begin - 1)});
  }
  return decoded;
}

}  // namespace chronik::records
