// SPDX-License-Identifier: Apache-2.0
// Which replicas a node must open, update or delete when the metadata changes. Startup, a committed command and an
// installed snapshot all take this one path.
#pragma once

#include <cstddef>
#include <vector>

#include "kernel/metadata/apply.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/model/local_replica.h"
#include "kernel/model/settings.h"

namespace chronik::planner {

// The broker's defaults for topic configs. Dynamic ones come before its settings, except for internal topics.
struct TopicDefaults {
  TopicDefaults(const model::Settings& broker, size_t largest_entry);
  metadata::TopicSettings For(const metadata::Topic& topic, const metadata::MetadataImage& image) const;

  NodeId node;
  metadata::TopicSettings settings;
  metadata::TopicSettings of_clients_topics;  // with [topic_defaults], which internal topics do not take either
  size_t entry_bytes_max;                     // that the log store and the transport accept
};

bool IsHeldBy(const metadata::Partition& partition, NodeId node);

struct ReplicaPlan {
  std::vector<GroupId> removed;               // delete these with their data, before `assigned` takes effect
  std::vector<model::LocalReplica> assigned;  // new or changed
  std::vector<metadata::TopicPtr> deleted_topics;
};

// `self` is the node with its generation. `effect`, if not null, is the only difference between the images, and limits
// which topics are compared.
ReplicaPlan PlanLocalReplicas(const metadata::MetadataImage& before, const metadata::MetadataImage& after,
                              const metadata::Effect* effect, ReplicaId self, const TopicDefaults& defaults);

// Groups in the log store that the image does not assign to the node.
struct StrayGroups {
  std::vector<GroupId> obsolete;  // deleted or moved away by a committed command
  std::vector<GroupId> unknown;   // must be kept: the metadata may have been recovered without them
};
StrayGroups FindStrayGroups(const metadata::MetadataImage& image, const std::vector<GroupId>& stored, NodeId self);

}  // namespace chronik::planner
