// SPDX-License-Identifier: Apache-2.0
// The settings that main itself needs to assemble a process. Each other setting fills the options of its owner
// directly.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/log.h"
#include "kernel/config/config.h"
#include "kernel/config/datacenter_options.h"
#include "kernel/config/security_options.h"

namespace chronik::config {

// [broker]: listeners, directories, limits. The manual (docs/configuration.md) says what each means.
struct BrokerSettings {
  NodeId node_id;  // cluster.node_id
  HostPort listen;
  std::optional<HostPort> advertised_listener;  // none: the address that was bound
  bool default_listener = true;                 // whether those two make one
  std::vector<Listener> listeners;
  std::optional<HostPort> rpc_listen;  // none: the own peer entry says it
  HostPort http_listen;                // also the metrics exporter's `listen`, unless that is set
  std::string data_dir;
  std::string plugin_dir;
  uint32_t shards = 0;               // 0: one per core
  uint64_t memory_budget_bytes = 0;  // 0: from the cgroup or the machine
  uint64_t max_partitions = 0;       // 0: from the budget
  uint64_t max_groups = 0;           // likewise
  uint32_t max_connections = 0;
  uint32_t socket_request_bytes_max = 0;      // one request
  uint64_t connection_request_bytes_max = 0;  // requests of one connection that are not answered yet
  uint64_t request_bytes_max = 0;             // requests of all connections that are not answered yet
  uint32_t message_bytes_max = 0;             // one record batch
  Duration connections_max_idle{};
  uint64_t log_cleaner_dedupe_buffer_bytes = 0;
  Duration shutdown_timeout{};
  bool migrate = false;
};

// The part of [raft] that is adjusted to other keys.
struct RaftSettings {
  Duration election_timeout{};
  Duration heartbeat_interval{};
  Duration rpc_timeout{};
  bool batches_appends = true;
  uint32_t max_append_bytes = 1 << 20;
};

// [cluster]: who the nodes are. node_id is in BrokerSettings.
struct ClusterSettings {
  bool enabled = false;
  bool leadership_transfer = true;  // at a stop
  Duration leadership_transfer_timeout{};
  std::vector<Peer> peers;  // this node is among them if there are any
  bool discovered = false;  // cluster.discovery.mode is not "static"
  DatacenterSettings datacenters;
};

// [admin]: where operators ask.
struct AdminSettings {
  bool enabled = true;
  HostPort address;  // a loopback one; empty: the unix socket admin.sock in the data directory
};

// "unix", "off", or the host:port of a loopback address.
Result<AdminSettings> ParseAdminListen(std::string_view text);

// [plugins.<kind>]: the plugin and the values of its own options, for the config service of <chronik/host.h>.
struct PluginSettings {
  struct OptionValue {
    std::string key;  // without the section
    OptionType type;
    Value value;
  };
  std::string kind;
  std::string plugin;  // empty: disabled
  std::vector<OptionValue> options;
};

// One of [[stores]].
struct StoreSettings {
  std::string name;
  std::string storage_class;
  std::string directory;
  PluginSettings plugin;  // its kind is its section
};

struct LogSettings {
  LogLevel level = LogLevel::kInfo;
  std::string directory;  // empty: stderr only
  uint64_t file_bytes_max = 100 << 20;
  uint32_t retention_days = 30;  // 0: for ever
  bool json = false;
};

struct Settings {
  // By kind, or by the section of a listed instance. It must exist.
  const PluginSettings& Plugin(std::string_view kind) const;

  BrokerSettings broker;
  RaftSettings raft;
  ClusterSettings cluster;
  SecuritySettings security;
  AdminSettings admin;
  PluginSettings log_store;
  std::vector<StoreSettings> stores;
  std::vector<PluginSettings> plugins;  // of each kind and each listed instance, except `stores`
  bool allow_volatile_log_store = false;
  bool allow_ld_env = false;
  std::string plugin_checks;  // "auto", "off", "report" or "full"
  LogSettings log;
};

Settings MakeSettings(const Config& config);

// What one key alone cannot show to be wrong: a heartbeat slower than the election, own id absent from the peers...
// One sentence each, with the key and its origin in front. Loader::Finish calls it.
std::vector<std::string> CrossCheck(const Config& config);

}  // namespace chronik::config
