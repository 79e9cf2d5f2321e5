// SPDX-License-Identifier: Apache-2.0
// The configs of share groups (KIP-932, KIP-1191).
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "features/queues/pure/share_defaults.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {

struct ShareSettings {
  using Milliseconds = std::chrono::milliseconds;

  Milliseconds heartbeat_interval{};
  Milliseconds session_timeout{};
  Milliseconds assignment_interval{};
  Milliseconds lock_duration{};
  Milliseconds backoff{};
  Milliseconds backoff_max{};
  Milliseconds delay{};
  int64_t deliveries_max = 0;
  int64_t locks_max = 0;
  std::optional<Milliseconds> start_age;  // of the first record for a new group; max(): the earliest; none: the end
  bool read_committed = false;
  bool renewable = false;
  bool in_key_order = false;
  std::string dead_letter_topic;
  bool copies_dead_records = false;
  bool waits_for_dead_letter_topic = true;  // even if that stops the partition
};

std::span<const ConfigKey> ShareConfigKeys();
bool IsShareConfig(std::string_view name);
// The checks that go beyond the key's type and range.
Status CheckShareConfig(std::string_view name, std::string_view value);
ShareSettings ShareSettingsOf(const MetadataImage& image, const ConfigMap& static_configs, std::string_view group);
bool TakesDeadLetters(const Topic& topic);

}  // namespace chronik::metadata
