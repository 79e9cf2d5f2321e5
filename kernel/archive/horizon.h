// SPDX-License-Identifier: Apache-2.0
// The archive's horizon: the time before which the sink has everything that the cluster has committed.
//
// Partitions are uploaded independently, and one may fail for days while the others go on. A restore mends what that
// breaks after the horizon, so whatever it needs for that is kept until the horizon has passed it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/archive/key_text.h"
#include "kernel/archive/options.h"
#include "kernel/base/clock.h"
#include "kernel/metadata/cluster_version.h"

namespace chronik::archive {

inline constexpr metadata::ClusterVersion kHorizonVersion = 6;

// The horizon of a sound cluster advances more often. A partition's new leader lists its objects after delete_delay.
inline Duration HorizonPatience(const Options& options) {
  constexpr std::chrono::minutes kTolerance{2};
  return 3 * options.max_delay + options.delete_delay + kTolerance;
}

inline bool HorizonIsLate(WallTime horizon, WallTime now, const Options& options) {
  return horizon < now - std::chrono::ceil<WallTime::duration>(HorizonPatience(options));
}

// It sorts before the metadata and the partitions, so a copy of the sink has at least what its horizon promises.
inline std::string HorizonPrefix(std::string_view cluster_id) { return std::string(cluster_id) + "/horizon-"; }

inline std::string HorizonKey(std::string_view cluster_id, WallTime horizon) {
  return HorizonPrefix(cluster_id) + Padded(static_cast<uint64_t>(horizon.time_since_epoch().count()));
}

// Empty unless it is the key of a horizon of that cluster.
inline std::optional<WallTime> ParseHorizonKey(std::string_view cluster_id, std::string_view key) {
  uint64_t ms = 0;
  if (!Consume(key, HorizonPrefix(cluster_id)) || !ConsumeNumber(key, ms) || !key.empty() || ms > INT64_MAX)
    return std::nullopt;
  return WallTime(std::chrono::milliseconds(ms));
}

}  // namespace chronik::archive
