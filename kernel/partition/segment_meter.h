// SPDX-License-Identifier: Apache-2.0
// Measures one segment of a partition by Kafka's rule: a batch begins the next segment if it would exceed
// segment.bytes, or if its timestamp is more than segment.ms after that of the segment's first batch. Pure.
//
// These segments are the steps of retention, and have nothing to do with the files of a log store. They follow from the
// log start offset and the batches behind it, so nothing has to be stored, and every leader finds the same.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/base/ids.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::partition {

struct Segment {
  Offset begin;
  Offset end;
  uint64_t bytes = 0;      // of its record batches
  bool estimated = false;  // only its first batches were read
};

class SegmentMeter {
 public:
  // A record batch, or a chunk of the archive.
  struct Batch {
    Offset next_offset;
    uint64_t bytes = 0;
    int64_t max_timestamp = -1;
  };

  SegmentMeter(Offset begin, const metadata::TopicSettings& settings)
      : segment_{begin, begin},
        bytes_max_(static_cast<uint64_t>(settings.segment_bytes)),
        span_ms_(settings.segment_ms) {}

  // Takes the batches in order. Returns false, and adds nothing, for the one that begins the next segment.
  bool Add(const Batch& batch);
  // The batches that were added.
  const Segment& segment() const { return segment_; }

  // The lowest timestamp that begins the next segment. Empty before the first batch, and if none is so large.
  std::optional<int64_t> ClosingTimestamp() const;
  // The whole segment, if the later batches are as large as the added ones, and it ends at `limit` at the latest.
  // `log_density` is the log's mean of bytes for an offset. It keeps small first records from stretching the segment.
  Segment Extrapolate(Offset limit, double log_density) const;

 private:
  Segment segment_;
  uint64_t bytes_max_;
  int64_t span_ms_;
  std::optional<int64_t> first_timestamp_;
};

}  // namespace chronik::partition
