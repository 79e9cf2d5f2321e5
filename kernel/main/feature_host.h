// SPDX-License-Identifier: Apache-2.0
// The extension points of the kernel, as a feature sees them while the node is assembled. A feature can add
//   - a service to the broker (broker/service.h), with health conditions and the events of the cluster;
//   - rows to the tables of the Kafka API (api/rows.h), and admin routes, which may appear on the status page;
//   - the pages of the HTTP listener;
//   - the protocol of a type of group (groups/group_type.h);
//   - rules for records and for topics (partition/write_rule.h, controller/topic_rule.h);
//   - an observer of requests, and the sink of events (api/request_observer.h, base/event.h).
// Its settings and kinds of plugins are declared before that (features/schema.h), and a restore has
// restorer.h.
// Stored formats are no extension point. Every replica, the restore and the offline tools must read all of them. The
// exception is the membership of a FeatureGroup, whose records any other reader may skip (KIP-915).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/admin/render.h"
#include "kernel/admin/route.h"
#include "kernel/api/rows.h"
#include "kernel/broker/broker_node.h"
#include "kernel/main/plugin_runner.h"
#include "kernel/main/resources.h"
#include "kernel/main/setup.h"

namespace chronik::main {

struct FeatureParts {
  api::Rows rows;
  admin::Routes routes;
  // Returns the HTML of a path of the HTTP listener, if there is such a page. Called on the exporter's thread.
  std::function<std::optional<std::string>(std::string_view path)> pages;
  // Released after the broker has stopped, while the shards still run. The release may block.
  std::vector<std::shared_ptr<void>> plugins;
};

// The objects that it refers to outlive the feature's service.
struct FeatureHost {
  const Setup& setup;
  const Resources& resources;
  host::HostServices& plugin_services;
  const PluginRunner& plugins;
  broker::BrokerNode& broker;  // not started yet
  const admin::ProgramFacts facts;
  FeatureParts& parts;
};

// Each program defines this, and so chooses its features. An error ends the start.
Status AddFeatures(const FeatureHost& host);

}  // namespace chronik::main
