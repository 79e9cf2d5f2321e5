// SPDX-License-Identifier: Apache-2.0
// Creates the users of security.first_user_file, so that a new cluster with ACLs can be administered from its start.
#pragma once

#include <string>

#include "kernel/base/result.h"
#include "kernel/broker/broker_node.h"
#include "kernel/config/config.h"

namespace chronik::main {

// Empty unless the node has yet to join its cluster.
std::string FirstUserFile(const config::Config& config, const model::Life& life);

// Does nothing without a file, or once the cluster has a user, an ACL or a topic, so that a deleted user does not come
// back. Blocks, but only in a new cluster, and returns early if `stop_event` becomes readable. `broker` must serve.
Status CreateFirstUser(const std::string& file, broker::BrokerNode& broker, Executor& first_shard, int stop_event);

}  // namespace chronik::main
