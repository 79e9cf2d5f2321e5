// SPDX-License-Identifier: Apache-2.0
// A gap is one entry in the place of a run that compaction has removed, so that a log is as large as its live records.
// It has the index of the run's last entry and the base offset of the first. Replicas form their gaps independently:
// a read from some index may begin with a gap that begins earlier.
//
// A store without CHR_LOG_CAP_GAPS gets a *filler* for each index of a gap. Every filler describes the whole gap, and
// the last one takes all its offsets. LogStore converts both ways.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/log/entry.h"

namespace chronik::log {

// Bounds the fillers that one append has to write atomically.
inline constexpr uint32_t kGapSpanMax = 1 << 16;

// Checks `skipped` of an entry from a peer or the archive.
inline bool IsValidSkip(uint64_t skipped, LogIndex index) { return skipped < kGapSpanMax && skipped < index.value; }

void ExpandGaps(std::vector<Entry>& entries);
// Returns the gap that the filler is a part of.
Entry GapOf(Entry filler);

}  // namespace chronik::log
