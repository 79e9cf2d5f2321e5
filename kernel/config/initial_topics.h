// SPDX-License-Identifier: Apache-2.0
// The entries of broker.initial_topics.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/model/topic_requests.h"

namespace chronik::config {

inline constexpr const char* kInitialTopicsKey = "broker.initial_topics";

// Each is NAME[:PARTITIONS[:REPLICAS[:CLEANUP_POLICY]]]. kConfig quotes the first that is not.
Result<std::vector<model::NewTopic>> ParseInitialTopics(const std::vector<std::string>& entries);

}  // namespace chronik::config
