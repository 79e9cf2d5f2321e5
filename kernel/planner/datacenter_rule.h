// SPDX-License-Identifier: Apache-2.0
// How many replicas of a partition each datacenter of a stretched cluster should have.
//
// Every datacenter has at least one. In async mode the home has the others, and two at least; in sync mode they are
// spread evenly. metadata::LearnersOf says which of them vote.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/image.h"

namespace chronik::planner {

using CountByDatacenter = std::map<std::string, size_t, std::less<>>;

class DatacenterRule {
 public:
  // The image outlives the rule.
  explicit DatacenterRule(const metadata::MetadataImage& image);

  // The usable brokers of each datacenter that has any.
  const CountByDatacenter& capacity() const { return capacity_; }
  CountByDatacenter CountsOf(const std::vector<NodeId>& replicas) const;

  // Where one more replica belongs; empty if every broker has one.
  std::optional<std::string> Next(const CountByDatacenter& counts, const std::string& home) const;
  // The counts that obey the rule and are closest to `counts`. They may add up to more, never to fewer.
  CountByDatacenter Conform(CountByDatacenter counts, const std::string& home) const;

  // Whether an operator's assignment keeps the mode's promise. kInvalidReplicaAssignment says why not.
  Status Check(const std::vector<NodeId>& replicas, const std::string& home) const;

 private:
  bool HasRoom(const CountByDatacenter& counts, std::string_view datacenter) const;
  std::optional<std::string> Emptiest(const CountByDatacenter& counts, const std::string& home) const;
  void GatherAtHome(CountByDatacenter& counts, const std::string& home) const;
  void SpreadEvenly(CountByDatacenter& counts, const std::string& home) const;

  const metadata::MetadataImage& image_;
  CountByDatacenter capacity_;
};

// Whether a client may give the topic these configs. kInvalidConfig if they name a home that the cluster does not have.
Status CheckHome(const metadata::MetadataImage& image, const metadata::ConfigMap& configs);

}  // namespace chronik::planner
