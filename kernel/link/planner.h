// SPDX-License-Identifier: Apache-2.0
// Decides everything about one link but its records: topics, configs, group offsets, ACLs and the promotion. Pure. It
// runs on the leader of the metadata and stores nothing; a new leader only repeats some commits.
//
//   copying <--> draining --all drained, offsets at rest--> sealing --all sealed--> promoted
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kernel/link/reports.h"
#include "kernel/link/source.h"
#include "kernel/metadata/image.h"
#include "kernel/model/topic_requests.h"

namespace chronik::link {

struct Plan {
  std::vector<model::NewTopic> topics;
  std::vector<model::NewPartitions> partitions;
  std::vector<metadata::Command> commands;
  std::map<std::string, Catalog::Offsets> offsets;  // by group
  Remarks remarks;
};

// Includes those that have been promoted.
std::vector<metadata::TopicPtr> TopicsOf(const metadata::MetadataImage& image, const std::string& link);

// The steps of a promotion that need no source.
std::vector<metadata::Command> PlanPhases(const metadata::Link& link, const metadata::MetadataImage& image,
                                          const Reports& reports);

class Planner {
 public:
  // Each catalog must have been requested after the previous call.
  Plan OnCatalog(const metadata::Link& link, const metadata::MetadataImage& image, const Catalog& catalog,
                 const Reports& reports, Instant now);
  // Until then, each plan repeats the offsets.
  void OnCommitted(const std::string& group, const Catalog::Offsets& offsets);

 private:
  bool PlanOffsets(const std::map<std::string, metadata::TopicPtr>& copied, const Catalog& catalog,
                   const Reports& reports, Plan& plan);

  std::map<TopicId, metadata::LinkPhase> phases_;  // at the previous call
  std::map<std::string, Catalog::Offsets> committed_;
  Instant renewal_;
};

}  // namespace chronik::link
