// SPDX-License-Identifier: Apache-2.0
// The kinds of plugins that a node runs, in the order in which they are loaded.
#pragma once

#include <algorithm>
#include <string_view>

#include <sysexits.h>
#include <array>
#include "kernel/base/async.h"
#include "kernel/base/invariant.h"
#include "kernel/config/settings.h"
#include "kernel/host/plugin_loader.h"

namespace chronik::main {

struct PluginKind {
  std::string_view name;  // of its section in the configuration
  const char* interface_id;
  config::PluginSettings config::Settings::* settings;
  Status (*check)(const host::LoadedPlugin&);  // whether a plugin can serve as this kind
  bool only_in_cluster;
  int exit_code;  // when its instance has failed (HOST-4); 0: the node goes on without it
};

template <auto Table>
Status Offers(const host::LoadedPlugin& plugin) {
  return StatusOf((plugin.*Table)());
}

// Without its authenticator or authorizer a node stops, because clients are better served by the others than refused.
inline constexpr auto kPluginKinds = std::to_array<PluginKind>({
    {"log_store", CHR_LOG_STORE_1, &config::Settings::log_store, Offers<&host::LoadedPlugin::log_store>, false,
     EX_IOERR},
    {"transport", CHR_TRANSPORT_1, &config::Settings::transport, Offers<&host::LoadedPlugin::transport>, true,
     EX_IOERR},
    {"discovery", CHR_DISCOVERY_1, &config::Settings::discovery, Offers<&host::LoadedPlugin::discovery>, true, 0},
    {"metrics_exporter", CHR_METRICS_EXPORTER_1, &config::Settings::metrics_exporter,
     Offers<&host::LoadedPlugin::metrics_exporter>, false, 0},
    {"snapshot_sink", CHR_SNAPSHOT_SINK_1, &config::Settings::snapshot_sink, Offers<&host::LoadedPlugin::snapshot_sink>,
     false, 0},
    {"authenticator", CHR_AUTHENTICATOR_1, &config::Settings::authenticator, Offers<&host::LoadedPlugin::authenticator>,
     false, EX_SOFTWARE},
    {"authorizer", CHR_AUTHORIZER_1, &config::Settings::authorizer, Offers<&host::LoadedPlugin::authorizer>, false,
     EX_SOFTWARE},
    {"link_source", CHR_LINK_SOURCE_1, &config::Settings::link_source, Offers<&host::LoadedPlugin::link_source>, false,
     0},
    {"client_metrics", CHR_CLIENT_METRICS_1, &config::Settings::client_metrics,
     Offers<&host::LoadedPlugin::client_metrics>, false, 0},
    {"topic_policy", CHR_TOPIC_POLICY_1, &config::Settings::topic_policy, Offers<&host::LoadedPlugin::topic_policy>,
     false, 0},
});

// False for an instance of a list, such as "validators.orders". Its owner watches it.
inline bool IsKind(std::string_view name) { return std::ranges::count(kPluginKinds, name, &PluginKind::name) != 0; }

inline const PluginKind& KindNamed(std::string_view name) {
  const auto kind = std::ranges::find(kPluginKinds, name, &PluginKind::name);
  CHRONIK_CHECK(kind != kPluginKinds.end()) << "no kind of plugin is named " << name;
  return *kind;
}

}  // namespace chronik::main
