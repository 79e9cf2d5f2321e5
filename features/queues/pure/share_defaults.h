// SPDX-License-Identifier: Apache-2.0
// The configs of share groups whose defaults are settings of a broker.
#pragma once

#include <array>
#include <cstdint>

#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {

inline constexpr const char* kShareHeartbeatInterval = "share.heartbeat.interval.ms";
inline constexpr const char* kShareSessionTimeout = "share.session.timeout.ms";

constexpr ConfigKey ShareNumber(const char* name, const char* standard, double min, double max, const char* doc,
                                const char* broker_name = "") {
  return {name, ConfigType::kInt, standard, broker_name, ConfigUse::kHonoured, doc, "", min, max};
}

inline constexpr ConfigKey kShareDeliveriesKey =
    ShareNumber("share.delivery.count.limit", "5", 2, 100, "Deliveries after which a record is given up.",
                "group.share.delivery.count.limit");
inline constexpr ConfigKey kShareLockKey =
    ShareNumber("share.record.lock.duration.ms", "30000", 1000, 3600000,
                "Time to acknowledge or renew a record, in ms.", "group.share.record.lock.duration.ms");
inline constexpr ConfigKey kShareLocksKey = ShareNumber("share.partition.max.record.locks", "2000", 1, 10000,
                                                        "Records of a partition that are delivered and not yet done.",
                                                        "group.share.partition.max.record.locks");
inline constexpr ConfigKey kShareIntervalKey =
    ShareNumber(kShareHeartbeatInterval, "5000", 100, 30000, "Heartbeat interval of share consumers, in ms.",
                "group.share.heartbeat.interval.ms");
inline constexpr ConfigKey kShareTimeoutKey =
    ShareNumber(kShareSessionTimeout, "45000", 500, 1800000, "Session timeout of share consumers, in ms.",
                "group.share.session.timeout.ms");
inline constexpr ConfigKey kShareAssignmentKey = ShareNumber(
    "share.assignment.interval.ms", "0", 0, INT32_MAX,
    "Least time between two assignments of the group's members, in ms.", "group.share.assignment.interval.ms");

inline constexpr std::array kShareKeysWithDefaults = {kShareDeliveriesKey, kShareLockKey,    kShareLocksKey,
                                                      kShareIntervalKey,   kShareTimeoutKey, kShareAssignmentKey};

}  // namespace chronik::metadata
