// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/datacenter_rule.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/printable.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/datacenters.h"

namespace chronik::planner {
namespace {

// With one, an acknowledged record would be on a single disk.
constexpr size_t kHomeReplicasMin = 2;

size_t CountOf(const CountByDatacenter& counts, std::string_view datacenter) {
  const auto found = counts.find(datacenter);
  return found != counts.end() ? found->second : 0;
}

}  // namespace

DatacenterRule::DatacenterRule(const metadata::MetadataImage& image) : image_(image) {
  for (const metadata::Broker& broker : image.Brokers()) {
    if (metadata::IsUsable(broker)) ++capacity_[broker.datacenter];
  }
}

CountByDatacenter DatacenterRule::CountsOf(const std::vector<NodeId>& replicas) const {
  CountByDatacenter counts;
  for (const NodeId node : replicas) ++counts[std::string(image_.DatacenterOf(node))];
  return counts;
}

bool DatacenterRule::HasRoom(const CountByDatacenter& counts, std::string_view datacenter) const {
  return CountOf(counts, datacenter) < CountOf(capacity_, datacenter);
}

std::optional<std::string> DatacenterRule::Emptiest(const CountByDatacenter& counts, const std::string& home) const {
  const auto cost = [&](const std::string& name) { return std::pair(CountOf(counts, name), name != home); };
  std::optional<std::string> best;
  for (const auto& [name, brokers] : capacity_) {
    if (HasRoom(counts, name) && (!best || cost(name) < cost(*best))) best = name;
  }
  return best;
}

std::optional<std::string> DatacenterRule::Next(const CountByDatacenter& counts, const std::string& home) const {
  const bool at_home = image_.replication_mode() == metadata::ReplicationMode::kAsync && HasRoom(counts, home);
  return at_home ? home : Emptiest(counts, home);
}

void DatacenterRule::GatherAtHome(CountByDatacenter& counts, const std::string& home) const {
  for (auto& [name, count] : counts) {
    for (; name != home && count > 1 && HasRoom(counts, home); --count) ++counts[home];
  }
  if (counts.size() > 1 && CountOf(counts, home) < kHomeReplicasMin && HasRoom(counts, home)) ++counts[home];
}

void DatacenterRule::SpreadEvenly(CountByDatacenter& counts, const std::string& home) const {
  while (const std::optional<std::string> emptiest = Emptiest(counts, home)) {
    size_t& most = std::ranges::max_element(counts, {}, &CountByDatacenter::value_type::second)->second;
    size_t& fewest = counts[*emptiest];
    if (most >= fewest + 2) {
      --most;
    } else if (fewest > 0 && (most == fewest || counts.size() != 2)) {
      return;  // two datacenters need equal counts, because the odd replica could not vote
    }
    ++fewest;
  }
}

CountByDatacenter DatacenterRule::Conform(CountByDatacenter counts, const std::string& home) const {
  for (const auto& [name, brokers] : capacity_) counts.try_emplace(name, 0);
  if (image_.replication_mode() == metadata::ReplicationMode::kSync && capacity_.size() > 1) {
    SpreadEvenly(counts, home);
  } else {
    for (auto& [name, count] : counts) count = std::max<size_t>(count, 1);
    GatherAtHome(counts, home);
  }
  return counts;
}

Status DatacenterRule::Check(const std::vector<NodeId>& replicas, const std::string& home) const {
  const auto refuse = [](std::string why) { return Error{ErrorCode::kInvalidReplicaAssignment, std::move(why)}; };
  for (const NodeId node : replicas) {
    if (image_.DatacenterOf(node).empty()) return refuse(std::format("broker {} is in no datacenter", node.value));
  }
  if (image_.DatacenterOf(replicas.front()) != home || image_.IsGivenUp(replicas.front())) {
    return refuse(std::format(
        "the first replica, broker {}, is not a working broker of the topic's home, datacenter '{}' (home.datacenter)",
        replicas.front().value, home));
  }
  return metadata::CheckSpread(image_, replicas);
}

Status CheckHome(const metadata::MetadataImage& image, const metadata::ConfigMap& configs) {
  const auto named = configs.find(std::string(metadata::kHomeDatacenterConfig));
  const std::string_view home = named != configs.end() ? metadata::TrimConfigValue(named->second) : "";
  if (home.empty()) return {};
  const auto refuse = [&](const char* why) {
    return Error{ErrorCode::kInvalidConfig,
                 std::format("invalid value '{}' for home.datacenter: {}", Printable(home), why)};
  };
  if (!image.stretched()) return refuse("the cluster does not span datacenters");
  if (!metadata::HasUsableBroker(image, home)) return refuse("the cluster has no broker there");
  return {};
}

}  // namespace chronik::planner
