// SPDX-License-Identifier: Apache-2.0
// The [[brokers]] of a cluster file: the dynamic configs of all brokers, or of one node.
#include <format>

#include "kernel/metadata/owners.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/apply/declared_configs.h"
#include "tools/ctl/apply/object_kind.h"

namespace chronik::ctl {
namespace {

constexpr int32_t kAllBrokers = 0;

// Throttles belong to a reassignment.
bool IsThrottledRate(const std::string& config) { return config.ends_with(".throttled.rate"); }

std::map<int32_t, ConfigValues> ReadBrokerConfigs(const Globals& globals) {
  const Json::Value response = GetAdmin(globals, "/v1/config/dynamic");
  std::map<int32_t, ConfigValues> brokers;
  for (const Json::Value& broker : response["brokers"]) {
    for (const std::string& name : broker["configs"].getMemberNames()) {
      if (!IsThrottledRate(name)) brokers[broker["id"].asInt()][name] = broker["configs"][name].asString();
    }
  }
  return brokers;
}

// Only the prefix "" covers brokers.
ConfigHolder BrokerHolder(int32_t node) {
  const std::string name = node == kAllBrokers ? "" : std::to_string(node);
  const std::string label = "the config of " + (name.empty() ? "all brokers" : "node " + name);
  return {{label, metadata::OwnerKey(NodeId(static_cast<uint64_t>(node))), ""}, ConfigOwner::kBroker, name};
}

std::vector<std::string> ExportBrokers(const Globals& globals, const NameScope& scope) {
  std::vector<std::string> entries;
  if (!scope.Covers("")) return entries;
  for (const auto& [node, configs] : ReadBrokerConfigs(globals))
    entries.push_back((node == kAllBrokers ? "" : std::format("node = {}\n", node)) + ExportConfigs(configs));
  return entries;
}

void PlanBroker(const Entry& entry, std::map<int32_t, ConfigValues>& live, Plan& plan) {
  const int32_t node = entry.Count("node", INT32_MAX).value_or(kAllBrokers);
  const ConfigHolder holder = BrokerHolder(node);
  plan.Declare(holder.object.label, entry);
  entry.AllowOnly({"node", "configs"});
  ConfigValues wanted = DeclaredConfigs(entry);
  for (const auto& [name, value] : wanted) {
    if (IsThrottledRate(name))
      entry.FlatTable("configs").Refuse(name, name + " belongs to a reassignment; use `broker config set`");
  }
  // A throw-away broker is one node without followers.
  if (!plan.globals().dev_broker.empty()) {
    if (node != kAllBrokers) return;
    wanted.erase("min.insync.replicas");
  }
  if (!wanted.empty()) plan.Claim(holder.object);
  PlanConfigs(entry, holder, live[node], wanted, plan);
}

void PlanBrokers(const std::vector<Entry>& entries, Plan& plan) {
  auto live = ReadBrokerConfigs(plan.globals());
  plan.ForEach(entries, [&](const Entry& entry) { PlanBroker(entry, live, plan); });
  for (const auto& [node, configs] : live) PruneConfigs(BrokerHolder(node), configs, plan);
}

}  // namespace

const ObjectKind kBrokerKind{"brokers", metadata::kOwnedBroker, &ExportBrokers, &PlanBrokers};

}  // namespace chronik::ctl
