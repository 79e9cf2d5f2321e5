// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/settings.h"

#include <chrono>

#include "kernel/config/listeners.h"
#include "kernel/config/plugin_lists.h"

namespace chronik::config {
namespace {

// The registry's ranges guarantee that the number fits.
template <class T>
T Whole(const Config& config, std::string_view name) {
  return static_cast<T>(config.Get<int64_t>(name));
}

Duration Milliseconds(const Config& config, std::string_view name) {
  return std::chrono::milliseconds(config.Get<int64_t>(name));
}

std::optional<HostPort> OptionalAddress(const Config& config, std::string_view name) {
  const HostPort& address = config.Get<HostPort>(name);
  return address.empty() ? std::nullopt : std::optional<HostPort>(address);
}

BrokerSettings MakeBrokerSettings(const Config& config) {
  BrokerSettings broker;
  broker.node_id = NodeId(Whole<uint64_t>(config, "cluster.node_id"));
  broker.listen = config.Get<HostPort>("broker.listen");
  broker.advertised_listener = OptionalAddress(config, "broker.advertised_listener");
  broker.default_listener = HasDefaultListener(config);
  broker.listeners = NamedListeners(config);
  broker.rpc_listen = OptionalAddress(config, "broker.rpc_listen");
  broker.http_listen = config.Get<HostPort>("broker.http_listen");
  broker.data_dir = config.Get<std::string>("broker.data_dir");
  broker.plugin_dir = config.Get<std::string>("broker.plugin_dir");
  broker.shards = Whole<uint32_t>(config, "broker.shards");
  broker.fetch_from_followers = config.Get<bool>("broker.fetch_from_followers");
  broker.auto_create_topics = config.Get<bool>("broker.auto_create_topics");
  broker.default_partitions = Whole<int32_t>(config, "broker.default_partitions");
  broker.memory_budget_bytes = Whole<uint64_t>(config, "broker.memory_budget");
  broker.max_partitions = Whole<uint64_t>(config, "broker.max_partitions");
  broker.max_groups = Whole<uint64_t>(config, "broker.max_groups");
  broker.max_connections = Whole<uint32_t>(config, "broker.max_connections");
  broker.socket_request_bytes_max = Whole<uint32_t>(config, "broker.socket_request_max_bytes");
  broker.connection_request_bytes_max = Whole<uint64_t>(config, "broker.max_request_memory_per_connection");
  broker.request_bytes_max = Whole<uint64_t>(config, "broker.max_request_memory");
  broker.message_bytes_max = Whole<uint32_t>(config, "broker.message_max_bytes");
  broker.connections_max_idle = Duration(config.Get<int64_t>("broker.connections_max_idle"));
  broker.log_cleaner_backoff = Duration(config.Get<int64_t>("broker.log_cleaner_backoff"));
  broker.log_cleaner_dedupe_buffer_bytes = Whole<uint64_t>(config, "broker.log_cleaner_dedupe_buffer_size");
  broker.log_retention_bytes = config.Get<int64_t>("broker.log_retention_bytes");
  broker.producer_id_expiration = Duration(config.Get<int64_t>("broker.producer_id_expiration"));
  broker.log_retention_check_interval = Duration(config.Get<int64_t>("broker.log_retention_check_interval"));
  broker.log_retention_ms = config.Get<int64_t>("broker.log_retention_ms");
  broker.log_scrub_bytes_per_second = Whole<uint64_t>(config, "broker.log_scrub_bytes_per_second");
  broker.log_scrub_interval = Duration(config.Get<int64_t>("broker.log_scrub_interval"));
  broker.shutdown_timeout = Duration(config.Get<int64_t>("broker.shutdown_timeout"));
  return broker;
}

BalancerSettings MakeBalancerSettings(const Config& config) {
  return {.mode = config.Get<std::string>("balancer.mode"),
          .delay = Duration(config.Get<int64_t>("balancer.delay")),
          .dead_node_timeout = Duration(config.Get<int64_t>("balancer.dead_node_timeout")),
          .disk_high_percent = Whole<uint32_t>(config, "balancer.disk_high_percent"),
          .max_moves = Whole<uint32_t>(config, "balancer.max_moves"),
          .traffic_window = Duration(config.Get<int64_t>("balancer.traffic_window")),
          .traffic_floor = Whole<uint64_t>(config, "balancer.traffic_floor")};
}

GroupSettings MakeGroupSettings(const Config& config) {
  GroupSettings groups;
  groups.offsets_topic_partitions = Whole<int32_t>(config, "groups.offsets_topic_partitions");
  groups.initial_rebalance_delay = Duration(config.Get<int64_t>("groups.initial_rebalance_delay"));
  groups.min_session_timeout = Duration(config.Get<int64_t>("groups.min_session_timeout"));
  groups.max_session_timeout = Duration(config.Get<int64_t>("groups.max_session_timeout"));
  groups.consumer_protocol = config.Get<bool>("groups.consumer_protocol");
  groups.migration_policy = config.Get<std::string>("groups.migration_policy");
  groups.offsets_retention = Duration(config.Get<int64_t>("groups.offsets_retention"));
  return groups;
}

TransactionSettings MakeTransactionSettings(const Config& config) {
  TransactionSettings transactions;
  transactions.state_topic_partitions = Whole<int32_t>(config, "transactions.state_topic_partitions");
  transactions.max_timeout = Duration(config.Get<int64_t>("transactions.max_timeout"));
  transactions.id_expiration = Duration(config.Get<int64_t>("transactions.id_expiration"));
  transactions.timeout_check_interval = Duration(config.Get<int64_t>("transactions.timeout_check_interval"));
  return transactions;
}

PluginSettings MakePluginSettings(const Config& config, const std::string& kind, const char* prefix = "plugins.") {
  PluginSettings settings;
  settings.kind = kind;
  for (const Entry& entry : config.entries()) {
    if (entry.spec.section != prefix + kind || entry.spec.key == "sha256") continue;
    if (entry.spec.key != "plugin") {
      settings.options.push_back({entry.spec.key, entry.spec.type, entry.value});
    } else if (const auto& plugin = std::get<std::string>(entry.value); plugin != "none") {
      settings.plugin = plugin;
    }
  }
  return settings;
}

StoreSettings MakeStoreSettings(const Config& config, const std::string& name) {
  const std::string section = SectionOfStore(name);
  const auto text = [&](const char* key) { return config.Get<std::string>(section + '.' + key); };
  StoreSettings store{name, text("class"), text("directory"), {section, text("plugin"), {}}};
  for (const Entry& entry : config.entries()) {
    const std::string key = entry.spec.section == section ? PluginKeyOf(entry.spec.key) : "";
    if (!key.empty()) store.plugin.options.push_back({key, entry.spec.type, entry.value});
  }
  return store;
}

void FitToRoundTrip(Duration round_trip, RaftSettings& raft) {
  raft.heartbeat_interval = std::max(raft.heartbeat_interval, round_trip);
  raft.election_timeout = std::max(raft.election_timeout, 10 * round_trip);
  raft.rpc_timeout = std::max(raft.rpc_timeout, 20 * round_trip);
}

LogLevel LevelOf(const std::string& name) {
  if (name == "debug") return LogLevel::kDebug;
  if (name == "warn") return LogLevel::kWarn;
  if (name == "error") return LogLevel::kError;
  return LogLevel::kInfo;
}

}  // namespace

Result<AdminSettings> ParseAdminListen(std::string_view text) {
  if (text == "unix") return AdminSettings{};
  if (text == "off") return AdminSettings{false, {}};
  auto address = ParseHostPort(text);
  if (!address.ok())
    return Error{ErrorCode::kConfig, "'" + std::string(text) + "' is not \"unix\", \"off\" or host:port"};
  if (!address->IsLoopback()) {
    return Error{ErrorCode::kConfig, address->ToString() +
                                         " is no loopback address, and there is no authentication yet: use 127.0.0.1, "
                                         "[::1] or \"unix\""};
  }
  return AdminSettings{true, *std::move(address)};
}

Settings MakeSettings(const Config& config) {
  Settings settings;
  settings.broker = MakeBrokerSettings(config);
  settings.balancer = MakeBalancerSettings(config);
  settings.archive = {Duration(config.Get<int64_t>("archive.max_delay")),
                      Duration(config.Get<int64_t>("archive.delete_delay")),
                      Duration(config.Get<int64_t>("archive.keep_deleted"))};
  settings.groups = MakeGroupSettings(config);
  settings.transactions = MakeTransactionSettings(config);
  settings.raft.election_timeout = Milliseconds(config, "raft.election_timeout_ms");
  settings.raft.heartbeat_interval = Milliseconds(config, "raft.heartbeat_interval_ms");
  settings.raft.max_inflight_messages = Whole<uint32_t>(config, "raft.max_inflight_messages");
  settings.raft.recovery_bytes_per_second = Whole<uint64_t>(config, "raft.advanced.recovery_max_bytes_per_second");
  settings.raft.snapshot_max_log_bytes = Whole<uint64_t>(config, "raft.snapshot_max_log_size_mb") << 20;
  settings.raft.snapshot_min_interval_entries = Whole<uint64_t>(config, "raft.snapshot_min_interval_entries");
  settings.raft.snapshot_compression = config.Get<std::string>("raft.snapshot_compression");
  settings.raft.rpc_timeout = Milliseconds(config, "raft.rpc_timeout_ms");
  // A message always takes one entry, and further ones only within this limit.
  const bool batches = config.Get<bool>("raft.advanced.batch_append_entries");
  settings.raft.max_append_bytes = batches ? Whole<uint32_t>(config, "raft.advanced.max_append_entries_size") : 1;
  settings.cluster.enabled = config.Get<bool>("cluster.enabled");
  settings.cluster.replication_factor = Whole<int16_t>(config, "cluster.replication_factor");
  settings.cluster.raise_two_replicas = config.Get<bool>("cluster.raise_two_replicas");
  settings.cluster.min_insync_replicas = Whole<int32_t>(config, "cluster.min_insync_replicas");
  settings.cluster.replica_lag_max = Milliseconds(config, "raft.advanced.replica_lag_max_ms");
  settings.cluster.replica_lag_max_entries = Whole<uint64_t>(config, "raft.advanced.replica_lag_max_entries");
  settings.cluster.bootstrap_grace = Duration(config.Get<int64_t>("cluster.bootstrap_grace"));
  settings.cluster.rack = config.Get<std::string>("cluster.rack");
  settings.cluster.strict_restart = config.Get<std::string>("cluster.restart_check") == "strict";
  settings.cluster.join_timeout = Duration(config.Get<int64_t>("cluster.join_timeout"));
  settings.cluster.leadership_transfer = config.Get<bool>("raft.advanced.enable_leadership_transfer");
  settings.cluster.leadership_transfer_timeout = Milliseconds(config, "raft.advanced.leadership_transfer_timeout_ms");
  settings.cluster.peers = config.Get<std::vector<Peer>>("cluster.peers.nodes");
  settings.cluster.datacenters = MakeDatacenterSettings(config);
  FitToRoundTrip(settings.cluster.datacenters.round_trip, settings.raft);
  settings.admin = ParseAdminListen(config.Get<std::string>("admin.listen")).value();  // CrossCheck refused others
  settings.log_store = MakePluginSettings(config, "log_store");
  for (const std::string& name : StoreNames(config)) settings.stores.push_back(MakeStoreSettings(config, name));
  settings.cluster.discovered = config.Get<std::string>("cluster.discovery.mode") != "static";
  settings.cluster.founders = Whole<uint32_t>(config, "cluster.discovery.founders");
  settings.discovery = MakePluginSettings(config, "discovery");
  settings.transport = MakePluginSettings(config, "transport");
  settings.metrics_exporter = MakePluginSettings(config, "metrics_exporter");
  settings.snapshot_sink = MakePluginSettings(config, "snapshot_sink");
  settings.authenticator = MakePluginSettings(config, "authenticator");
  settings.authorizer = MakePluginSettings(config, "authorizer");
  settings.link_source = MakePluginSettings(config, "link_source");
  settings.client_metrics = MakePluginSettings(config, "client_metrics");
  settings.topic_policy = MakePluginSettings(config, "topic_policy");
  for (const Entry& entry : config.entries()) {
    if (entry.spec.section.starts_with(kValidatorsSection) && entry.spec.key == "plugin")
      settings.validators.push_back(MakePluginSettings(config, entry.spec.section, ""));
  }
  settings.security = MakeSecuritySettings(config);
  settings.allow_volatile_log_store = config.Get<bool>("plugins.allow_volatile_log_store");
  settings.allow_ld_env = config.Get<bool>("plugins.allow_ld_env");
  settings.plugin_checks = config.Get<std::string>("plugins.checks");
  settings.log.level = LevelOf(config.Get<std::string>("log.level"));
  settings.log.json = config.Get<std::string>("log.format") == "json";
  settings.log.directory = config.Get<std::string>("log.directory");
  settings.log.file_bytes_max = Whole<uint64_t>(config, "log.max_file_size");
  settings.log.retention_days = Whole<uint32_t>(config, "log.retention_days");
  return settings;
}

}  // namespace chronik::config
