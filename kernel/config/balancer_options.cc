// SPDX-License-Identifier: Apache-2.0
// The keys of [balancer] that the kernel reads too: for placement, draining, the return of leaders and the stores.
#include "kernel/config/kernel_options.h"
#include "kernel/model/balance.h"

namespace chronik::config {
namespace {

void SetBalancerMode(model::BalancerOptions& options, const std::string& name) {
  using Mode = model::BalancerOptions::Mode;
  options.mode = Mode::kOff;
  if (name == "leaders") options.mode = Mode::kLeaders;
  if (name == "full") options.mode = Mode::kFull;
}

}  // namespace

void DeclareBalancerOptions(Schema& schema) {
  using enum OptionType;
  schema.AddSection({.name = "balancer", .rank = 400, .doc = "The automatic placement of leaders and replicas."});
  // clang-format off
  schema.AddOptions({
      {.section = "balancer", .key = "mode", .type = kEnum, .default_text = "full", .range = "",
       .choices = {"full", "leaders", "off"},
       .doc = "`leaders`: leadership returns to the preferred replica. `full`: replicas are moved, too. Use one value on all "
              "nodes.",
       .scope = Scope::kCluster, .kafka_names = {"auto.leader.rebalance.enable"}, .kafka_values = "true=full|false=off",
       .fills = {&SetBalancerMode}},
      {.section = "balancer", .key = "delay", .type = kDuration, .default_text = "5s", .range = "100ms..1h",
       .doc = "How long a node must have been working before it is given leaderships or replicas. For leaderships it "
              "doubles with each recent return, up to five minutes.",
       .scope = Scope::kCluster, .kafka_names = {"leader.imbalance.check.interval.seconds"}, .kafka_fit = KafkaFit::kNearest,
       .fills = {&model::BalancerOptions::delay}},
      {.section = "balancer", .key = "dead_node_timeout", .type = kDuration, .default_text = "15m", .range = "1s..8760h",
       .doc = "The replicas of a node that has been down for so long are rebuilt on other nodes, unless it is in "
              "maintenance.",
       .scope = Scope::kCluster, .fills = {&model::BalancerOptions::dead_node_timeout}},
      {.section = "balancer", .key = "disk_high_percent", .type = kInt, .default_text = "80", .range = "10..100",
       .doc = "Replicas move away from a node whose file system is fuller than this, to nodes that stay five points "
              "below it.",
       .scope = Scope::kCluster, .fills = {&model::BalancerOptions::disk_high_percent}},
      {.section = "balancer", .key = "max_moves", .type = kInt, .default_text = "16", .range = "1..1000",
       .doc = "Reassignments in progress beyond which neither the balancer nor a decommission begins another.",
       .scope = Scope::kCluster, .fills = {&model::BalancerOptions::max_moves}},
      {.section = "balancer", .key = "traffic_window", .type = kDuration, .default_text = "5m", .range = "1s..24h",
       .doc = "The time over which the traffic of leaders is averaged. After moving some, the balancer waits twice as long.",
       .scope = Scope::kCluster, .fills = {&model::BalancerOptions::traffic_window}},
  });
  // clang-format on
}

}  // namespace chronik::config
