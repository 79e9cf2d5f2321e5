// SPDX-License-Identifier: Apache-2.0
// The number of replicas that must hold a record before acks=all is answered.
#pragma once

#include <cstdint>

#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::planner {

struct MinInSync {
  // The topic's own min.insync.replicas, or else the default as far as the partition has replicas.
  int32_t wanted = 1;
  // At most the number of replicas, as in Kafka, without those that a failover has given up. The default is also capped
  // at the number of voters, because the replication mode says whether producers wait for another datacenter. Learners
  // count only if this exceeds the voters. A reassignment has the lower of its two caps.
  int32_t enforced = 1;
};

// `settings` are the topic's, with the defaults.
MinInSync MinInSyncOf(const metadata::MetadataImage& image, const metadata::Topic& topic,
                      const metadata::Partition& partition, const metadata::TopicSettings& settings);

}  // namespace chronik::planner
