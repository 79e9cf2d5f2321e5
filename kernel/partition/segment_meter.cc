// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/segment_meter.h"

#include <algorithm>
#include <limits>

namespace chronik::partition {

bool SegmentMeter::Add(const Batch& batch) {
  if (first_timestamp_) {
    const std::optional<int64_t> closing = ClosingTimestamp();
    if (segment_.bytes + batch.bytes > bytes_max_ || (closing && batch.max_timestamp >= *closing)) return false;
  } else {
    first_timestamp_ = std::max<int64_t>(batch.max_timestamp, 0);
  }
  segment_.end = batch.next_offset;
  segment_.bytes += batch.bytes;
  return true;
}

std::optional<int64_t> SegmentMeter::ClosingTimestamp() const {
  if (!first_timestamp_ || span_ms_ >= std::numeric_limits<int64_t>::max() - *first_timestamp_) return std::nullopt;
  return *first_timestamp_ + span_ms_ + 1;
}

Segment SegmentMeter::Extrapolate(Offset limit, double log_density) const {
  const auto measured = static_cast<double>(segment_.end - segment_.begin);
  const double density = std::max(static_cast<double>(segment_.bytes) / measured, log_density);
  const double room = static_cast<double>(bytes_max_ - std::min(bytes_max_, segment_.bytes)) / density;
  const double more = std::clamp(static_cast<double>(limit - segment_.end), 0.0, room);
  return {.begin = segment_.begin,
          .end = segment_.end + static_cast<int64_t>(more),
          .bytes = segment_.bytes + static_cast<uint64_t>(more * density),
          .estimated = true};
}

}  // namespace chronik::partition
