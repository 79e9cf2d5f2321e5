// SPDX-License-Identifier: Apache-2.0
// The rules that keep the deletion of a kept topic from losing acknowledged records, whatever fails and however long.
//
// The attempts to delete a topic are numbered. An attempt writes its number into the log of each partition, which
// freezes it, and then archives the partition to its end. Its DeleteAndKeepTopic carries the same number. The topic has
// a hidden config with the newest attempt that is abandoned, and that number only rises.
//
// A partition is frozen while its log has a higher number than the config, and the command is refused unless it has a
// higher one. So a partition takes records again only after the deletion has become impossible. A leader with old
// metadata only stays frozen for longer. Deletions that overlap share an attempt.
#pragma once

#include <cstdint>

#include "kernel/metadata/image.h"

namespace chronik::metadata {

inline constexpr ClusterVersion kDeletionAttemptVersion = 5;

// 0 if none is.
uint64_t AbandonedDeletionOf(const ConfigMap& configs);
// The attempt that a deletion would begin or join now.
uint64_t CurrentDeletionAttempt(const Topic& topic);

// Also abandons all earlier attempts. It may be repeated, and may arrive late.
SetTopicConfigs AbandonDeletion(const TopicId& topic, uint64_t attempt);
// Keeps a change of configs from lowering the number.
void KeepAbandonedDeletion(const ConfigMap& before, ConfigMap& after);

// These fail with kTimedOut if the topic may have records that the attempt has not archived.
Status CheckNotAbandoned(const Topic& topic, uint64_t attempt);
Status CheckDeletionAttempt(const Topic& topic, const DeleteAndKeepTopic& command);

}  // namespace chronik::metadata
