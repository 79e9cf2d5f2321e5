// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/constraints.h"

#include <map>

namespace chronik::planner {
namespace {

Rule ExclusionOf(const metadata::Broker& broker, const ClusterCondition& condition, bool stretched) {
  if (broker.leaving) return Rule::kLeaving;
  if (stretched && broker.datacenter.empty()) return Rule::kDatacenter;
  if (broker.maintenance) return Rule::kMaintenance;
  const auto state = condition.nodes.find(broker.id);
  if (state == condition.nodes.end() || state->second == NodeState::kAbsent) return Rule::kAbsent;
  if (state->second == NodeState::kDead) return Rule::kDead;
  return broker.given_up ? Rule::kAbsent : Rule::kNone;
}

}  // namespace

const char* NameOf(Rule rule) {
  switch (rule) {
    case Rule::kNone: return "working";
    case Rule::kHolds: return "holds";
    case Rule::kLeaving: return "leaving";
    case Rule::kMaintenance: return "maintenance";
    case Rule::kDead: return "dead";
    case Rule::kAbsent: return "absent";
    case Rule::kPartitionLimit: return "partition_limit";
    case Rule::kDisk: return "disk";
    case Rule::kStorageClass: return "storage_class";
    case Rule::kRack: return "rack";
    case Rule::kDatacenter: return "datacenter";
  }
  return "unknown";
}

Targets TargetsOf(const metadata::MetadataImage& image, const ClusterCondition& condition) {
  std::vector<Target> nodes;
  std::vector<std::string> datacenters;
  std::map<std::pair<uint32_t, std::string>, uint32_t> racks;  // datacenters may name their racks alike
  for (const metadata::Broker& broker : image.Brokers()) {
    const auto own_rack = static_cast<uint32_t>(nodes.size());
    Target& node = nodes.emplace_back();
    node.id = broker.id;
    const std::string datacenter = image.stretched() ? broker.datacenter : "";
    node.datacenter = static_cast<uint32_t>(std::ranges::find(datacenters, datacenter) - datacenters.begin());
    if (node.datacenter == datacenters.size()) datacenters.push_back(datacenter);
    node.rack =
        broker.rack.empty() ? own_rack : racks.try_emplace({node.datacenter, broker.rack}, own_rack).first->second;
    node.excluded = ExclusionOf(broker, condition, image.stretched());
    const auto usage = condition.usages.find(broker.id);
    if (usage == condition.usages.end()) continue;
    const model::NodeUsage& used = usage->second;
    node.room = used.storage.stores.empty() ? model::DiskRoom{used.disk_bytes, used.used_bytes}
                                            : used.storage.stores.front().room;
  }
  return {std::move(nodes), std::move(datacenters)};
}

}  // namespace chronik::planner
