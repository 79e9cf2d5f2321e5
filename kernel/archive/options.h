// SPDX-License-Identifier: Apache-2.0
// The settings of the archive.
#pragma once

#include <chrono>
#include <cstdint>

#include "kernel/base/clock.h"
#include "kernel/records/batch.h"

namespace chronik::archive {

struct Options {
  bool enabled = false;  // a snapshot sink is configured
  uint64_t chunk_bytes = 64 << 20;
  uint64_t chunk_entries = 10000;  // a chunk with fewer entries grows beyond chunk_bytes; see UploadPlanner
  uint64_t block_bytes = 1 << 20;
  records::Codec codec = records::Codec::kZstd;
  Duration max_delay = std::chrono::minutes(15);  // before a committed record is uploaded
  // Before unused objects are deleted. It must outlast a put that the sink completes after its sender has given up.
  Duration delete_delay = std::chrono::minutes(5);
  Duration check_interval = std::chrono::hours(1);  // between two looks for objects that have vanished
  Duration full_sweep_interval = std::chrono::hours(24);
  // Between two renewals of the lease. It is no setting, because a copy has to know how long its original may be
  // silent.
  Duration lease_interval = std::chrono::seconds(10);
  uint64_t cache_bytes = 64 << 20;  // all shards together
  Duration keep_deleted{};          // 0: the archive of a topic is deleted with the topic
  size_t lease_page_markers = 100;
  size_t merged_chunks_min = 16;
  size_t whole_manifest_chunks = 64;  // a longer manifest is mostly published as a tail
};

}  // namespace chronik::archive
