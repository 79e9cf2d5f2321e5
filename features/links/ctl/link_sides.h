// SPDX-License-Identifier: Apache-2.0
// The two clusters of a link, for the commands that read both.
#pragma once

#include <json/json.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tools/ctl/kafka.h"
#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

struct LinkSelection {
  std::string name;
  std::vector<std::string> topics;  // empty: all
  std::string source_config;        // empty: the link's own file
};

struct LinkSide {
  explicit LinkSide(const Globals& options);
  // 0 if there is no such topic.
  int32_t PartitionCount(const std::string& topic) const;

  const Globals globals;
  const Client reader;
  const KafkaCluster cluster;
};

// Asks in a version that the oldest supported source, Kafka 2.8, knows.
KafkaCluster ReadAnyCluster(const Globals& globals);
// Failure(kFailed) if another cluster has the source's address.
Globals SourceOptions(const Globals& globals, const Json::Value& link, const LinkSelection& selection);
// An empty pattern matches nothing.
bool MatchesLinkPattern(const Json::Value& pattern, const std::string& name);
// The link's topics and those that it should have, or the named ones. Failure(kNotFound) if a name is not among them.
std::set<std::string> SelectedTopics(const Json::Value& link, const KafkaCluster& source,
                                     const LinkSelection& selection);

}  // namespace chronik::ctl
