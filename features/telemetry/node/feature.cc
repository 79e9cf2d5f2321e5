// SPDX-License-Identifier: Apache-2.0
// Adds client telemetry to a node. Subscriptions can always be changed, but clients push only to a node with a plugin.
#include <algorithm>
#include <memory>
#include <utility>

#include "features/node.h"
#include "features/telemetry/node/apis.h"
#include "features/telemetry/node/receiver.h"

namespace chronik::main {

Status AddTelemetry(const FeatureHost& host) {
  host.parts.rows.config_resources.push_back(telemetry::SubscriptionResource());
  const auto plugin = host.setup.plugins.find("client_metrics");
  if (plugin == host.setup.plugins.end()) {
    host.broker.AddService<telemetry::TelemetryService>(nullptr, size_t{0});
    return {};
  }
  const config::Settings& settings = host.setup.settings;
  auto instance = host::PluginInstance::Create(plugin->second, CHR_CLIENT_METRICS_1, host.plugin_services,
                                               InstanceOf(settings, settings.client_metrics));
  if (!instance.ok()) return instance.error();
  CHRONIK_RETURN_IF_ERROR((*instance)->Start(nullptr));

  // The queue and the table of clients get this much each.
  const size_t bytes = host.resources.feature_bytes / 4;
  const auto receiver =
      std::make_shared<telemetry::Receiver>(*std::move(instance), bytes, *host.plugin_services.metrics);
  host.parts.plugins.push_back(receiver);
  telemetry::AddApis(host.broker.AddService<telemetry::TelemetryService>(receiver->forwarder(), bytes),
                     host.parts.rows);
  return {};
}

}  // namespace chronik::main
