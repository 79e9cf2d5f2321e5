// SPDX-License-Identifier: Apache-2.0
// Creates the topics of broker.initial_topics.
#pragma once

#include "kernel/base/result.h"
#include "kernel/broker/broker_node.h"
#include "kernel/config/config.h"

namespace chronik::main {

// Blocks while one is missing, and returns early if `stop_event` becomes readable. `broker` must serve.
Status CreateInitialTopics(const config::Config& config, broker::BrokerNode& broker, Executor& first_shard,
                           int stop_event);

}  // namespace chronik::main
