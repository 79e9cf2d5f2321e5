// SPDX-License-Identifier: Apache-2.0
// The broker interface of the Kafka API handlers, free of wire formats and sockets.
//
// Each shard has its own instance of these interfaces, and calls must run on that shard's thread. A callback runs later
// on the same thread, exactly once, and never inside the call. Outcomes are in the order of the request's elements.
#pragma once

#include "kernel/broker/cluster_admin.h"
#include "kernel/broker/cluster_view.h"
#include "kernel/broker/data_plane.h"
#include "kernel/broker/group_router.h"
#include "kernel/broker/topic_admin.h"
#include "kernel/broker/txn_router.h"

namespace chronik::broker {

struct Broker {
  ClusterView& cluster;
  DataPlane& data;
  TopicAdmin& topics;
  GroupRouter& groups;
  TxnRouter& transactions;
  ClusterAdmin& admin;
};

}  // namespace chronik::broker
