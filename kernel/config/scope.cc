// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/scope.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/crc32c.h"
#include "kernel/config/listeners.h"

namespace chronik::config {
namespace {

// The first prefix that matches decides. All other settings are the node's own.
constexpr auto kScopesByPrefix = std::to_array<std::pair<std::string_view, Scope>>({
    {"plugins.transport.listen", Scope::kNode},
    {"plugins.metrics_exporter.listen", Scope::kNode},
    {"plugins.discovery.nodes", Scope::kNode},
    {"cluster.discovery.founders", Scope::kNode},
    {"broker.log_retention_check_interval", Scope::kCopied},
    {"cluster.datacenters.primary", Scope::kCopied},
    {"plugins.snapshot_sink.role_session_name", Scope::kCopied},
    {"broker.listeners", Scope::kCluster},
    {"broker.auto_create_topics", Scope::kCluster},
    {"broker.default_partitions", Scope::kCluster},
    {"broker.fetch_from_followers", Scope::kCluster},
    {"broker.message_max_bytes", Scope::kCluster},
    {"broker.log_retention_", Scope::kCluster},
    {"broker.producer_id_expiration", Scope::kCluster},
    {"security.", Scope::kCluster},
    {"cluster.replication_factor", Scope::kCluster},
    {"cluster.raise_two_replicas", Scope::kCluster},
    {"cluster.min_insync_replicas", Scope::kCluster},
    {"cluster.datacenters.replication_mode", Scope::kCluster},
    {"cluster.datacenters.max_round_trip", Scope::kCluster},
    {"balancer.", Scope::kCluster},
    {"archive.", Scope::kCluster},
    {"groups.", Scope::kCluster},
    {"transactions.", Scope::kCluster},
    {"raft.election_timeout_ms", Scope::kCluster},
    {"raft.heartbeat_interval_ms", Scope::kCluster},
    {"plugins.transport.plugin", Scope::kCluster},
    {"plugins.transport.tls", Scope::kCluster},
    {"plugins.snapshot_sink.", Scope::kCluster},
    {"plugins.authenticator.", Scope::kCluster},
    {"plugins.authorizer.", Scope::kCluster},
    {"plugins.topic_policy.", Scope::kCluster},
    {"validators.", Scope::kCopied},
    {"broker.log_", Scope::kCopied},
    {"broker.socket_request_max_bytes", Scope::kCopied},
    {"broker.connections_max_idle", Scope::kCopied},
    {"broker.plugin_dir", Scope::kCopied},
    {"cluster.restart_check", Scope::kCopied},
    {"cluster.discovery.", Scope::kCopied},
    {"admin.remote", Scope::kCopied},
    {"raft.", Scope::kCopied},
    {"plugins.", Scope::kCopied},
});

std::string SortedText(std::vector<std::string> items) {
  std::ranges::sort(items);
  std::string text;
  for (const std::string& item : items) text += item + '\n';
  return text;
}

// Nodes share the names and protocols of their listeners, not the addresses.
std::string SharedText(const Config& config, const Entry& entry) {
  if (const auto* list = std::get_if<std::vector<std::string>>(&entry.value)) return SortedText(*list);
  const auto* const listeners = std::get_if<std::vector<Listener>>(&entry.value);
  if (listeners == nullptr) return FormatValue(entry.spec, entry.value);
  std::vector<std::string> names;
  if (HasDefaultListener(config)) names.push_back(std::string(kDefaultListenerName) + " plaintext ");
  for (const Listener& listener : *listeners)
    names.push_back(listener.name + ' ' + listener.protocol + ' ' + listener.tls_client_auth);
  return SortedText(std::move(names));
}

}  // namespace

// A plugin's options are judged by their types, so that vendors' plugins take part as they are.
Scope ScopeOf(const OptionSpec& spec) {
  using enum OptionType;
  const std::string name = spec.name();
  const auto* const rule =
      std::ranges::find_if(kScopesByPrefix, [&name](const auto& row) { return name.starts_with(row.first); });
  if (rule == kScopesByPrefix.end()) return Scope::kNode;
  const bool tuning = name.starts_with("plugins.") &&
                      (spec.type == kInt || spec.type == kBytes || spec.type == kDuration || spec.type == kFloat);
  const bool local = spec.type == kSecret || spec.key == "sha256" || (spec.type == kPath && spec.key != "directory");
  return tuning || local ? std::min(rule->second, Scope::kCopied) : rule->second;
}

const char* NameOf(Scope scope) {
  return scope == Scope::kNode ? "node" : scope == Scope::kCopied ? "copied" : "cluster";
}

std::map<std::string, uint32_t> DigestsOfClusterSettings(const Config& config) {
  std::map<std::string, uint32_t> digests;
  for (const Entry& entry : config.entries()) {
    if (ScopeOf(entry.spec) == Scope::kCluster) digests[entry.spec.name()] = Crc32c(AsBytes(SharedText(config, entry)));
  }
  return digests;
}

}  // namespace chronik::config
