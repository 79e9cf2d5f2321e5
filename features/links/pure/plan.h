// SPDX-License-Identifier: Apache-2.0
// The input and the output of one round of a link's planner.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "features/links/pure/reports.h"
#include "features/links/pure/source.h"
#include "kernel/groups/request.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/image.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/model/topic_requests.h"

namespace chronik::link {

struct Round {
  const metadata::Link& link;
  const metadata::MetadataImage& image;
  const Catalog& catalog;
  const Reports& reports;  // newer than the catalog
  metadata::TopicSettings defaults = {};
  Instant now = {};
  std::span<const metadata::GroupConfigs> group_configs = {};  // those that this cluster knows
  metadata::ConfigMap static_configs = {};                     // of this broker
};

struct Plan {
  std::vector<model::NewTopic> topics;
  std::vector<model::NewPartitions> partitions;
  std::vector<metadata::Command> commands;
  std::vector<groups::CopyOffsets> offsets;
  Remarks remarks;
  std::set<std::string> arriving;  // topics that are not here yet
  std::set<std::string> stuck;     // topics that a promotion passes over
  bool whole = true;               // it leaves nothing of the catalog for a later round
};

}  // namespace chronik::link
