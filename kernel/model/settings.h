// SPDX-License-Identifier: Apache-2.0
// The settings of a broker, as main derives them from the configuration.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kernel/archive/options.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/groups/options.h"
#include "kernel/metadata/cluster_version.h"
#include "kernel/metadata/command.h"
#include "kernel/model/balance.h"
#include "kernel/model/datacenters.h"
#include "kernel/model/reports.h"
#include "kernel/txn/options.h"

namespace chronik::model {

struct Settings {
  bool clustered() const { return by_discovery || !founders.empty(); }
  Duration commit_rpc_timeout() const { return 2 * rpc_timeout; }  // of a request that also waits for a commit

  NodeId node_id{1};
  std::string host = "127.0.0.1";  // as advertised
  uint16_t port = 9092;
  std::vector<metadata::Endpoint> listeners;  // see metadata::Broker::listeners
  bool authorization = false;                 // only shown to clients
  bool clients_have_groups = false;           // from tokens, or possibly from an authenticator plugin; for warnings
  std::string rack;
  metadata::ClusterVersion highest_cluster_version = metadata::kNewestClusterVersion;  // lower with --version-compat
  bool fetch_from_followers = false;
  bool auto_create_topics = true;
  int32_t default_partitions = 1;
  int16_t default_replication_factor = 1;
  bool raise_two_replicas = false;         // see planner/replication_factor.h
  uint32_t message_max_bytes = 1048588;    // a topic's max.message.bytes unless set
  uint32_t request_max_bytes = 100 << 20;  // the listener's limit; only shown to clients
  uint32_t fetch_max_bytes = 57671680;     // of the records of one response, unless its first batch is larger
  uint64_t tail_cache_bytes_per_shard = 64 << 20;
  uint64_t read_bytes_per_shard = 64 << 20;               // that fetches are reading from the log store at a time
  uint64_t peer_backlog_bytes = 64 << 20;                 // received from other nodes and not yet handled
  uint64_t max_partitions_per_node = UINT64_MAX;          // replicas; checked when clients create partitions
  std::string listener;                                   // Kafka's `listeners`; only shown to clients
  std::map<std::string, std::string, std::less<>> shown;  // likewise, by Kafka's names
  metadata::ConfigMap static_configs;                     // the written settings that Kafka has too, under its names
  std::string chosen_cluster_id;                          // see metadata/cluster_id.h
  std::map<std::string, std::string> kafka_counterparts;  // the setting to use, by Kafka's name; for messages
  std::chrono::milliseconds tick{100};
  uint32_t election_ticks = 10;
  uint32_t heartbeat_ticks = 1;
  uint32_t max_inflight_messages = 256;  // appends on their way to one follower
  uint32_t max_append_bytes = 1 << 20;
  Duration rpc_timeout = std::chrono::seconds(5);  // of a request to another node
  int32_t min_insync_replicas = 1;  // a topic's min.insync.replicas unless set; never more than it has replicas
  std::chrono::milliseconds replica_lag_max{10000};
  uint64_t replica_lag_max_entries = 1000;
  // The limit on catch-up traffic, for sending and for receiving; 0: none.
  uint64_t recovery_bytes_per_second = 0;
  int64_t retention_ms = 604800000;  // a topic's retention.ms unless set; -1: for ever
  int64_t retention_bytes = -1;      // likewise, of a partition
  std::chrono::milliseconds retention_check_interval{300000};
  std::chrono::milliseconds producer_id_expiration = std::chrono::hours(24);
  uint64_t producer_bytes = 128 << 20;
  uint64_t fetch_session_bytes = 256 << 20;
  Duration cleaner_backoff = std::chrono::seconds(15);  // between looks for logs to compact
  uint64_t cleaner_memory_bytes = 128 << 20;            // for keys, all shards together
  uint64_t scrub_bytes_per_second = 0;                  // likewise; 0: no scrubbing
  Duration scrub_interval = std::chrono::hours(24);     // between the beginnings of two passes, at least
  int32_t offsets_topic_partitions = 50;                // of __consumer_offsets, when it is created
  groups::Options groups;
  BalancerOptions balancer;
  DatacenterOptions datacenters;
  int32_t transactions_topic_partitions = 50;  // of __transaction_state, when it is created
  txn::Options transactions;
  // The metadata's log is cut off once it has grown by so much and by so many entries.
  uint64_t snapshot_max_log_bytes = 64ull << 20;
  uint64_t snapshot_min_interval_entries = 10000;
  archive::Options archive;
  SettingDigests shared_settings;
  // Who may found the cluster, this node included, ascending; one that is founded already is joined. Empty: this node
  // alone, no cluster, unless discovery finds the others.
  std::vector<NodeId> founders;
  bool by_discovery = false;                     // a node of a cluster, whose founders are not listed here, but
  uint32_t founders_to_discover = 0;             // the first fresh report with so many; 0: it only joins
  std::string log_dir;                           // as clients are shown it
  std::function<DiskSpace()> disk_space;         // of log_dir, from any thread, at once; empty: not known
  std::string rpc_address;                       // where other nodes reach this one
  std::map<NodeId, std::string> peer_addresses;  // where it looks for them until it hears better
  bool strict_restart = false;                   // after a start, every replica waits for its raft::Floor
  // How long a majority of empty founders waits for the others. The default outlasts every join_timeout.
  std::chrono::milliseconds bootstrap_grace = std::chrono::hours(24);
  std::chrono::milliseconds join_timeout{300000};  // for a majority of the founders to be there
};

}  // namespace chronik::model
