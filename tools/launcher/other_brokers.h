// SPDX-License-Identifier: Apache-2.0
// Finds the brokers that share a ZooKeeper with this one. It drives tools/from_kafka/meeting.h.
#pragma once

#include <optional>
#include <string>

#include "kernel/base/result.h"
#include "tools/from_kafka/meeting.h"

namespace chronik::launcher {

// The voters of the cluster. None if ZooKeeper should be on this machine and is not: Testcontainers takes the image for
// one that has it.
Result<std::optional<std::string>> MeetOtherBrokers(const from_kafka::Seeker& seeker);

// Forks a child that keeps this broker's notice for as long as the broker lives, so that a late one sees it.
void KeepNotice(const from_kafka::Seeker& seeker, const std::string& voters);

}  // namespace chronik::launcher
