// SPDX-License-Identifier: Apache-2.0
// Translates the files of all brokers and controllers of one Kafka cluster. Each broker becomes a node, however Kafka's
// found each other: by a static or a dynamic quorum, or in ZooKeeper.
#pragma once

#include <vector>

#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

// One result for each file. That of a controller which is no broker has no TOML.
std::vector<Translation> TranslateWholeCluster(const std::vector<Inputs>& files);

}  // namespace chronik::from_kafka
