// SPDX-License-Identifier: Apache-2.0
// An operator's requests about deleted topics, and the reports that answer them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "features/archive/messages.h"
#include "kernel/metadata/image.h"

namespace chronik::undelete {

// A hidden config of a deleted topic: the cluster that a restore has inherited some of its chunks from.
inline constexpr const char* kInheritedFromConfig = "restore.inherited.from";

struct Selection {
  std::string name;
  std::string id = {};  // needed if several deleted topics have the name
};

struct RestoreRequest {
  Selection topic;
  std::string as = {};               // empty: its former name
  int16_t replicas = 0;              // 0: as many as it had, or as there are brokers
  metadata::ConfigMap configs = {};  // these replace the former ones
  bool deleted_records = false;      // also those that the topic had lost; it may then still exist
};

struct RestoreProgress {
  std::string topic;
  TopicId source;
  int64_t offsets = 0;
  int64_t offsets_left = 0;
  std::string problem = {};  // the first one
  bool has_room = true;
  bool done = true;
};

// A partition, or without a topic the metadata, of which the archive lacks something.
struct Unarchived {
  std::string topic;
  PartitionId partition;
  Offset archived{-1};  // negative without a leader, and for the metadata
  Offset end{-1};
  std::string problem = {};
};

struct ClusterEnds {
  metadata::ImagePtr image;
  Reports leaders;
};

struct Overview {
  metadata::ImagePtr image;
  std::vector<RestoreProgress> restores;
};

}  // namespace chronik::undelete
