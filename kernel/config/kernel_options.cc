// SPDX-License-Identifier: Apache-2.0
// The kernel's own keys: the one table of what can be configured, in the order of the manual.
#include "kernel/config/datacenter_options.h"
#include "kernel/config/schema.h"
#include "kernel/config/security_options.h"

namespace chronik::config {
namespace {

using Specs = std::vector<OptionSpec>;
using enum OptionType;

// clang-format off: a field a line would make a page of every four keys.

Specs BrokerOptions() {
  return {
      {.section = "broker", .key = "listen", .type = kHostPort, .default_text = "127.0.0.1:9092", .range = "",
       .doc = "Where Kafka clients connect. Port 0 lets the system choose; 0.0.0.0 stands for every address of this "
              "machine. Unless it is set, a node listens where it is advertised: at `advertised_listener`, or at the `addr` "
              "of its peer entry. If that fails, it warns and uses the default.",
       .flag = "listen"},
      {.section = "broker", .key = "advertised_listener", .type = kHostPort, .default_text = "", .range = "",
       .doc = "The address that clients are told to connect to, if it is not the one this process listens on "
              "(containers, NAT). Required when `listen` is 0.0.0.0 or [::], unless `cluster.peers.nodes` has this "
              "node's `addr`.",
       .flag = "advertised-listener", .may_be_empty = true},
      {.section = "broker", .key = "listeners", .type = kListeners, .default_text = "", .range = "",
       .doc = "Named Kafka listeners (docs/security.md): `{ name, listen, advertised, protocol, tls_cert_file, tls_key_file, "
              "tls_ca_file, tls_client_auth }`. They replace `listen`, unless that or `advertised_listener` is set. As a "
              "variable: `INSIDE@0.0.0.0:9092;protocol=plaintext;advertised=host:9092,OUTSIDE@...`."},
      {.section = "broker", .key = "rpc_listen", .type = kHostPort, .default_text = "", .range = "",
       .doc = "Where other nodes connect; empty: the `rpc_addr` of this node's peer entry. It is the default of the "
              "transport's `listen`.",
       .flag = "rpc-listen", .may_be_empty = true},
      {.section = "broker", .key = "http_listen", .type = kHostPort, .default_text = "127.0.0.1:9644", .range = "",
       .doc = "Where health, readiness and metrics are served over HTTP. It is the default of the metrics "
              "exporter's `listen`. The exporter has the keys for TLS and a password.",
       .flag = "http-listen"},
      {.section = "broker", .key = "data_dir", .type = kPath, .default_text = "./chronik-data", .range = "",
       .doc = "Everything this node stores. One process at a time may use it.", .flag = "data-dir"},
      {.section = "broker", .key = "plugin_dir", .type = kPath, .default_text = "", .range = "",
       .doc = "Where plugins are looked for.", .flag = "plugin-dir",
       .default_doc = "`../lib/chronik/plugins` beside the binary's folder", .may_be_empty = true},
      {.section = "broker", .key = "shards", .type = kInt, .default_text = "0", .range = "0..1024",
       .doc = "Threads that serve partitions and connections; 0: one for each core that CPU affinity and the "
              "cgroup's quota allow, but at most 64, and one for each 32 MiB of `memory_budget`."},
      {.section = "broker", .key = "auto_create_topics", .type = kBool, .default_text = "true", .range = "",
       .doc = "Creates a topic when a client first asks for it."},
      {.section = "broker", .key = "default_partitions", .type = kInt, .default_text = "1", .range = "1..10000",
       .doc = "Partitions of a topic that is created without saying how many."},
      {.section = "broker", .key = "fetch_from_followers", .type = kBool, .default_text = "false", .range = "",
       .doc = "Serves committed records from followers, too, and sends consumers with a client.rack to one in their rack "
              "(KIP-392).",
       .environment = "CHRONIK_FETCH_FROM_FOLLOWERS"},
  };
}

Specs MemoryOptions() {
  return {
      {.section = "broker", .key = "memory_budget", .type = kBytes, .default_text = "0", .range = "0..16TiB",
       .doc = "The ceiling that caches, requests, responses, compaction and the log store share; at least 64 MiB are used. "
              "0: three quarters of the cgroup's memory limit, or half of the machine's memory."},
      {.section = "broker", .key = "max_partitions", .type = kInt, .default_text = "0", .range = "0..100000000",
       .doc = "Replicas on one node beyond which clients cannot create topics or partitions. 0: one for each 24 KiB of "
              "`memory_budget`. The node that receives the request applies its value to all nodes."},
      {.section = "broker", .key = "max_groups", .type = kInt, .default_text = "0", .range = "0..1000000000",
       .doc = "Consumer groups beyond which clients cannot create more, and likewise transactional ids. Each partition of "
              "the internal topics takes an equal part. 0: one for each 4 KiB of `memory_budget`."},
  };
}

Specs BrokerLimits() {
  return {
      {.section = "broker", .key = "max_connections", .type = kInt, .default_text = "10000", .range = "1..1000000",
       .doc = "Client connections at a time; one more is closed at once."},
      {.section = "broker", .key = "connections_max_idle", .type = kDuration, .default_text = "10m", .range = "1s..24h",
       .doc = "A connection without a request for so long is closed."},
      {.section = "broker", .key = "socket_request_max_bytes", .type = kBytes, .default_text = "100MiB",
       .range = "1KiB..1GiB", .doc = "The largest request; a client that announces a larger one is disconnected."},
      {.section = "broker", .key = "max_request_memory_per_connection", .type = kBytes, .default_text = "128MiB",
       .range = "1KiB..16GiB",
       .doc = "Memory for the unanswered requests and unsent responses of one connection. Beyond it the connection "
              "is not read. One Fetch response, of up to 55 MiB, is pending at a time. At least "
              "`socket_request_max_bytes`."},
      {.section = "broker", .key = "max_request_memory", .type = kBytes, .default_text = "512MiB",
       .range = "1KiB..1TiB",
       .doc = "Memory for the requests and responses of all connections. Beyond it large requests are read one at a "
              "time, unread Fetch responses are freed, and connections that send slowly or do not read are closed. "
              "At least `max_request_memory_per_connection`. Capped by its share of `memory_budget`."},
      {.section = "broker", .key = "message_max_bytes", .type = kBytes, .default_text = "1048588",
       .range = "1KiB..1GiB",
       .doc = "The largest record batch, compressed as it comes. At most `socket_request_max_bytes`, and what the log store takes."},
      {.section = "broker", .key = "log_cleaner_backoff", .type = kDuration, .default_text = "15s",
       .range = "100ms..24h",
       .doc = "The pause of log compaction when no partition needs it."},
      {.section = "broker", .key = "log_cleaner_dedupe_buffer_size", .type = kBytes, .default_text = "128MiB",
       .range = "1MiB..1TiB",
       .doc = "Memory for keys during compaction, which the shards borrow in turn; a key takes 20 bytes. A partition "
              "with more new keys than fit is compacted in several passes. Capped by its share of `memory_budget`."},
      {.section = "broker", .key = "log_retention_bytes", .type = kInt, .default_text = "-1",
       .range = "-1..9223372036854775807",
       .doc = "The size beyond which a partition's oldest segments are deleted; -1: no limit. A topic's "
              "`retention.bytes` overrides it."},
      {.section = "broker", .key = "producer_id_expiration", .type = kDuration, .default_text = "24h", .range = "1ms..596h",
       .doc = "How long a partition remembers an idle producer; checked with retention. Keep it above the producers' "
              "`delivery.timeout.ms`, or a late retry is stored twice."},
      {.section = "broker", .key = "log_retention_check_interval", .type = kDuration, .default_text = "5m",
       .range = "100ms..24h", .doc = "How often retention by age and by size is applied."},
      {.section = "broker", .key = "log_retention_ms", .type = kInt, .default_text = "604800000",
       .range = "-1..9223372036854775807",
       .doc = "Age at which segments are deleted, by their newest timestamps; -1: never. A topic's `retention.ms` comes first."},
      {.section = "broker", .key = "log_scrub_bytes_per_second", .type = kBytes, .default_text = "4MiB",
       .range = "0..1TiB",
       .doc = "How fast the node reads its logs in the background, to find and repair corrupt entries; 0: never."},
      {.section = "broker", .key = "log_scrub_interval", .type = kDuration, .default_text = "24h", .range = "1s..8760h",
       .doc = "The least time between the beginnings of two scrubs of all logs."},
      {.section = "broker", .key = "shutdown_timeout", .type = kDuration, .default_text = "30s", .range = "1s..1h",
       .doc = "How long a stop waits for requests that are being served."},
  };
}

Specs AdminOptions() {
  return {
      {.section = "admin", .key = "listen", .type = kString, .default_text = "unix", .range = "",
       .doc = "Where `chronikctl` and other tools of operators ask over HTTP (docs/admin-api.md): `unix`, the socket "
              "`admin.sock` in the data directory, which only the broker's own user can open; `off`; or the host:port "
              "of a loopback address, which every user of this machine can reach. There is no authentication, so that "
              "other addresses are refused."},
      {.section = "admin", .key = "remote", .type = kEnum, .default_text = "authorized", .range = "",
       .choices = {"authorized", "open", "off"},
       .doc = "Who may use the admin API through the Kafka listeners, as `chronikctl --bootstrap` does. `authorized`: "
              "clients that the ACLs allow, and nobody without `security.authorization`. `open`: the same, but "
              "everybody without `security.authorization`."},
  };
}

Specs LogOptions() {
  return {
      {.section = "log", .key = "level", .type = kEnum, .default_text = "info", .range = "",
       .choices = {"debug", "info", "warn", "error"}, .doc = "The least severe messages that are written."},
      {.section = "log", .key = "format", .type = kEnum, .default_text = "text", .range = "",
       .choices = {"text", "json"},
       .doc = "`json`: one object a line, with `time`, `level`, `thread`, `source` and `message`. Crash reports, "
              "errors in the configuration and the header of a file in `directory` stay text."},
      {.section = "log", .key = "directory", .type = kPath, .default_text = "", .range = "",
       .doc = "Log files go here, and reports of crashes into `chronikd.crash`; empty: standard error only.",
       .may_be_empty = true},
      {.section = "log", .key = "max_file_size", .type = kBytes, .default_text = "100MiB", .range = "1MiB..4095MiB",
       .doc = "A log file that has reached this is closed, and another begun, as at every start. Files are never opened "
              "again: logrotate has nothing to do here."},
      {.section = "log", .key = "retention_days", .type = kInt, .default_text = "30", .range = "0..3650",
       .doc = "Log files in `directory` that were last written to so many days ago are removed; 0: never."},
      {.section = "log", .key = "slow_request", .type = kDuration, .default_text = "1s", .range = "1ms..1h",
       .doc = "A request that takes this long becomes an event. The wait of a fetch for records does not count."},
  };
}

Specs PluginOptions() {
  return {
      {.section = "plugins", .key = "allow_volatile_log_store", .type = kBool, .default_text = "false", .range = "",
       .doc = "Lets a log store run that loses everything when the process ends, such as log_memory."},
      {.section = "plugins", .key = "allow_ld_env", .type = kBool, .default_text = "false", .range = "",
       .doc = "Loads plugins although LD_PRELOAD or LD_LIBRARY_PATH is set, which can replace their code."},
      {.section = "plugins", .key = "require_pin", .type = kBool, .default_text = "false", .range = "",
       .doc = "Refuses a plugin whose file is not pinned by `sha256`; for production."},
      {.section = "plugins", .key = "allow_draft", .type = kBool, .default_text = "false", .range = "",
       .doc = "Loads plugins that offer a draft interface, which the next version may change or drop."},
      {.section = "plugins", .key = "checks", .type = kEnum, .default_text = "auto", .range = "",
       .choices = {"auto", "off", "report", "full"},
       .doc = "Checks each call of a plugin against the rules of its interface (interfaces/ABI.md). `report` logs "
              "and counts violations, `full` also ends the process, `off` costs nothing; `auto`: `full` in a debug "
              "build of the broker, otherwise `off`.",
       .flag = "check-plugins"},
      {.section = "plugins.log_store", .key = "plugin", .type = kString, .default_text = "log_wal", .range = "",
       .doc = "What stores the logs of the partitions."},
      {.section = "plugins.log_store", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, which `--list-plugins` prints; no other file is loaded then. Empty: not "
              "checked. The libraries that the plugin needs are not covered.",
       .may_be_empty = true},
      {.section = "plugins.metrics_exporter", .key = "plugin", .type = kString, .default_text = "metrics_prometheus",
       .range = "", .doc = "What renders the metrics; empty or \"none\": nothing.", .may_be_empty = true},
      {.section = "plugins.metrics_exporter", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, which `--list-plugins` prints; no other file is loaded then. Empty: not "
              "checked. The libraries that the plugin needs are not covered.",
       .may_be_empty = true},
      {.section = "plugins.transport", .key = "plugin", .type = kString, .default_text = "transport_tcp", .range = "",
       .doc = "What carries messages between nodes; loaded if `cluster.enabled`."},
      {.section = "plugins.transport", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, which `--list-plugins` prints; no other file is loaded then. Empty: not "
              "checked. The libraries that the plugin needs are not covered.",
       .may_be_empty = true},
      {.section = "plugins.discovery", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "What finds the other nodes; loaded if `cluster.enabled`. \"none\": nothing, [cluster.peers] is all there is.",
       .default_doc = "`discovery_` and the value of `cluster.discovery.mode`", .may_be_empty = true},
      {.section = "plugins.discovery", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, which `--list-plugins` prints; no other file is loaded then. Empty: not "
              "checked. The libraries that the plugin needs are not covered.",
       .may_be_empty = true},
      {.section = "plugins.snapshot_sink", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "Where the archive is kept: `snapshot_s3`, `snapshot_azure`, `snapshot_local`, or a path. Empty: nothing is "
              "archived. All nodes need the same sink.",
       .may_be_empty = true},
      {.section = "plugins.snapshot_sink", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, which `--list-plugins` prints; no other file is loaded then. Empty: not "
              "checked. The libraries that the plugin needs are not covered.",
       .may_be_empty = true},
  };
}

Specs SecurityPluginOptions() {
  return {
      {.section = "plugins.authenticator", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "What checks the PLAIN passwords of users that the cluster does not store, and tokens if there is no JWKS.",
       .may_be_empty = true},
      {.section = "plugins.authenticator", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, as for the other plugins.", .may_be_empty = true},
      {.section = "plugins.link_source", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "What reads the sources of links. Empty: `link_kafka`, which is loaded by the first link.", .may_be_empty = true},
      {.section = "plugins.link_source", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, as for the other plugins.", .may_be_empty = true},
      {.section = "plugins.client_metrics", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "The receiver of the metrics that clients push, such as `telemetry_otlp`. Empty: they push none.", .may_be_empty = true},
      {.section = "plugins.client_metrics", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, as for the other plugins.", .may_be_empty = true},
      {.section = "plugins.topic_policy", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "What decides on changes of topics, such as `policy_rules`. Empty: all are allowed.", .may_be_empty = true},
      {.section = "plugins.topic_policy", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, as for the other plugins.", .may_be_empty = true},
      {.section = "plugins.authorizer", .key = "plugin", .type = kString, .default_text = "", .range = "",
       .doc = "What is asked before the ACLs, if `security.authorization` is on.", .may_be_empty = true},
      {.section = "plugins.authorizer", .key = "sha256", .type = kString, .default_text = "", .range = "",
       .doc = "The SHA-256 of the plugin's file, as for the other plugins.", .may_be_empty = true},
  };
}

Specs ClusterOptions() {
  return {
      {.section = "cluster", .key = "enabled", .type = kBool, .default_text = "false", .range = "",
       .doc = "Joins the nodes of [cluster.peers]; false: a single node.", .environment = "CHRONIK_CLUSTER_ENABLED"},
      {.section = "cluster", .key = "node_id", .type = kInt, .default_text = "1", .range = "1..2147483647",
       .doc = "This node's id, unique in the cluster and kept for life; clients see it as the broker id.",
       .environment = "CHRONIK_NODE_ID", .flag = "node-id"},
      {.section = "cluster", .key = "rack", .type = kString, .default_text = "", .range = "",
       .doc = "This node's rack or zone, over which replicas are spread; if empty, that of its entry in [cluster.peers].",
       .may_be_empty = true},
      {.section = "cluster", .key = "replication_factor", .type = kInt, .default_text = "3", .range = "1..15",
       .doc = "Replicas of a new partition, unless its creator says otherwise; 1 where `cluster.enabled` is false."},
      {.section = "cluster", .key = "raise_two_replicas", .type = kBool, .default_text = "false", .range = "",
       .doc = "Gives three replicas to a new topic that asks for two, if three nodes can hold it. Two replicas tolerate no "
              "failure, because a partition needs a majority. Replicas that a request names stay as they are."},
      {.section = "cluster", .key = "join_timeout", .type = kDuration, .default_text = "5m", .range = "1s..24h",
       .doc = "How long a starting node waits for a majority of [cluster.peers] before it gives up."},
      {.section = "cluster", .key = "bootstrap_grace", .type = kDuration, .default_text = "30s", .range = "0s..24h",
       .doc = "How long a majority of empty nodes waits for the rest of [cluster.peers] before it founds a cluster. A "
              "missing node may hold an existing one. It ends with `join_timeout` at the latest."},
      {.section = "cluster", .key = "restart_check", .type = kEnum, .default_text = "stamps", .range = "",
       .choices = {"stamps", "strict"},
       .doc = "The protection against an old copy of the data directory. `stamps`: the node is refused if a peer has seen "
              "a later state of it. `strict`: besides, after every start each replica waits until it has heard from all "
              "other replicas of its group."},
      {.section = "cluster", .key = "min_insync_replicas", .type = kInt, .default_text = "2", .range = "1..15",
       .doc = "The default of a topic's `min.insync.replicas`: how many replicas must hold a record before a "
              "producer with acks=all gets its response. With fewer in sync, the record is refused. At most "
              "`replication_factor`; capped at a topic's number of replicas."},
      {.section = "cluster.peers", .key = "nodes", .type = kPeers, .default_text = "", .range = "",
       .doc = "All nodes, this one too: `{ id, addr = \"host:kafka_port\", rpc_addr = \"host:port\", rack, "
              "datacenter }`; `rpc_addr` is the Kafka port + 10000 unless it is given. As a variable: "
              "`1@host:9092;rack=r1,2@host2:9092`, or `host:9092,host2:9092`, whose ids count from 1.",
       .environment = "CHRONIK_CLUSTER_PEERS"},
      {.section = "cluster.discovery", .key = "mode", .type = kEnum, .default_text = "static", .range = "",
       .choices = {"static", "dns", "etcd", "consul"},
       .doc = "How nodes find each other: by [cluster.peers], by DNS SRV records, or by registering in etcd or Consul. "
              "Discovered addresses come before those of [cluster.peers], which are used until there is an answer and may "
              "be left out.",
       .environment = "CHRONIK_CLUSTER_DISCOVERY_MODE"},
      {.section = "cluster.discovery", .key = "dns_service", .type = kString, .default_text = "", .range = "",
       .doc = "The name whose SRV records list the nodes, like `_chronik._tcp.brokers.default.svc.cluster.local`. "
              "It is the default of the discovery's `service`.",
       .environment = "CHRONIK_CLUSTER_DNS_SERVICE", .may_be_empty = true},
      {.section = "cluster.discovery", .key = "founders", .type = kInt, .default_text = "0", .range = "0..64",
       .doc = "Without [cluster.peers]: the number of nodes that bootstrap the cluster, the same on each of them. A "
              "new node waits until discovery names exactly that many, itself included; they become the initial "
              "voters. 0: the node only joins an existing cluster."},
  };
}

Specs ArchiveOptions() {
  return {
      {.section = "archive", .key = "max_delay", .type = kDuration, .default_text = "15m", .range = "100ms..24h",
       .doc = "The longest that a committed record waits for its upload to begin, and so about what a restore loses. Each "
              "partition that is written to uploads a chunk at least so often."},
      {.section = "archive", .key = "delete_delay", .type = kDuration, .default_text = "5m", .range = "100ms..24h",
       .doc = "How long after a change unused objects are looked for and deleted. It should exceed the time for which the "
              "sink plugin retries a request."},
      {.section = "archive", .key = "keep_deleted", .type = kDuration, .default_text = "0s", .range = "0s..36500d",
       .doc = "How long the archive of a deleted topic is kept for `chronikctl topic restore`, such as \"7d\". With 0 it is "
              "deleted with the topic. Needs a sink and cluster version 4."},
  };
}

Specs BalancerOptions() {
  return {
      {.section = "balancer", .key = "mode", .type = kEnum, .default_text = "full", .range = "",
       .choices = {"full", "leaders", "off"},
       .doc = "`leaders`: leadership returns to the preferred replica. `full`: replicas are moved, too. Use one value on all "
              "nodes."},
      {.section = "balancer", .key = "delay", .type = kDuration, .default_text = "5s", .range = "100ms..1h",
       .doc = "How long a node must have been working before it is given leaderships or replicas. For leaderships it "
              "doubles with each recent return, up to five minutes."},
      {.section = "balancer", .key = "dead_node_timeout", .type = kDuration, .default_text = "15m", .range = "1s..8760h",
       .doc = "The replicas of a node that has been down for so long are rebuilt on other nodes, unless it is in "
              "maintenance."},
      {.section = "balancer", .key = "disk_high_percent", .type = kInt, .default_text = "80", .range = "10..100",
       .doc = "Replicas move away from a node whose file system is fuller than this, to nodes that stay five points "
              "below it."},
      {.section = "balancer", .key = "max_moves", .type = kInt, .default_text = "16", .range = "1..1000",
       .doc = "Reassignments in progress beyond which neither the balancer nor a decommission begins another."},
      {.section = "balancer", .key = "traffic_window", .type = kDuration, .default_text = "5m", .range = "1s..24h",
       .doc = "The time over which the traffic of leaders is averaged. After moving some, the balancer waits twice as long."},
      {.section = "balancer", .key = "traffic_floor", .type = kBytes, .default_text = "1MiB", .range = "1..1TiB",
       .doc = "Bytes a second, in and out, below which a node gives no leaderships away for their traffic."},
  };
}

Specs GroupOptions() {
  return {
      {.section = "groups", .key = "offsets_topic_partitions", .type = kInt, .default_text = "50", .range = "1..1000",
       .doc = "The number of partitions with which `__consumer_offsets` is created. Their leaders coordinate the "
              "groups. Cannot be changed later."},
      {.section = "groups", .key = "initial_rebalance_delay", .type = kDuration, .default_text = "3s",
       .range = "0s..10m",
       .doc = "How long an empty group waits for more members before its first assignment."},
      {.section = "groups", .key = "min_session_timeout", .type = kDuration, .default_text = "6s", .range = "1ms..24h",
       .doc = "The shortest session timeout that a member may ask for."},
      {.section = "groups", .key = "max_session_timeout", .type = kDuration, .default_text = "30m", .range = "1ms..24h",
       .doc = "The longest session timeout that a member may ask for."},
      {.section = "groups", .key = "offsets_retention", .type = kDuration, .default_text = "168h",
       .range = "1m..876000h",
       .doc = "How long the committed offsets of a group without members are kept."},
      {.section = "groups", .key = "consumer_protocol", .type = kBool, .default_text = "true", .range = "",
       .doc = "Serves consumers with `group.protocol=consumer` (KIP-848). Without it they fail with `UNSUPPORTED_VERSION`."},
      {.section = "groups", .key = "migration_policy", .type = kEnum, .default_text = "bidirectional",
       .range = "", .choices = {"bidirectional", "upgrade", "downgrade", "disabled"},
       .doc = "The directions in which a group with members may change between the classic protocol and KIP-848."},
  };
}

Specs TransactionOptions() {
  return {
      {.section = "transactions", .key = "state_topic_partitions", .type = kInt, .default_text = "50", .range = "1..1000",
       .doc = "The number of partitions with which `__transaction_state` is created. Their leaders coordinate the "
              "transactions. Cannot be changed later."},
      {.section = "transactions", .key = "max_timeout", .type = kDuration, .default_text = "15m", .range = "1s..24h",
       .doc = "The longest transaction timeout that a producer may ask for."},
      {.section = "transactions", .key = "id_expiration", .type = kDuration, .default_text = "168h",
       .range = "1m..876000h",
       .doc = "How long a transactional id without transactions is remembered."},
      {.section = "transactions", .key = "timeout_check_interval", .type = kDuration, .default_text = "10s",
       .range = "10ms..1h",
       .doc = "How often the coordinator looks for transactions that took too long, and aborts them."},
  };
}

Specs RaftOptions() {
  return {
      {.section = "raft", .key = "election_timeout_ms", .type = kInt, .default_text = "1000", .range = "50..60000",
       .doc = "A follower that hears nothing for so long stands for election. At least three times "
              "`heartbeat_interval_ms`.",
       .environment = "CHRONIK_RAFT_ELECTION_TIMEOUT_MS"},
      {.section = "raft", .key = "heartbeat_interval_ms", .type = kInt, .default_text = "100", .range = "10..20000",
       .doc = "How often a leader shows that it lives."},
      {.section = "raft", .key = "snapshot_max_log_size_mb", .type = kInt, .default_text = "64", .range = "1..1048576",
       .doc = "The growth of a log, in MiB, after which the metadata's log is truncated, or a partition uploads a "
              "chunk to the archive.",
       .environment = "CHRONIK_RAFT_SNAPSHOT_SIZE_MB"},
      {.section = "raft", .key = "snapshot_min_interval_entries", .type = kInt, .default_text = "10000",
       .range = "1..1000000000", .doc = "The least number of entries between two snapshots. A chunk waits for them only until it has four "
              "times `snapshot_max_log_size_mb`, and that of a tiered topic does not wait."},
      {.section = "raft", .key = "snapshot_compression", .type = kEnum, .default_text = "zstd", .range = "",
       .choices = {"zstd", "gzip", "none"}, .doc = "How the blocks of chunks are compressed. Those that shrink by less than an eighth are stored as they are."},
      {.section = "raft", .key = "rpc_timeout_ms", .type = kInt, .default_text = "5000", .range = "10..600000",
       .doc = "When a request to another node counts as lost; twice as long for those of transactions, which wait for a "
              "commit. Raft repeats its own messages by the heartbeat."},
      {.section = "raft", .key = "max_inflight_messages", .type = kInt, .default_text = "256", .range = "1..65536",
       .doc = "Appends on their way to one follower."},
      {.section = "raft.advanced", .key = "replica_lag_max_entries", .type = kInt, .default_text = "1000",
       .range = "1..1000000000", .doc = "A follower further behind leaves the in-sync replicas."},
      {.section = "raft.advanced", .key = "replica_lag_max_ms", .type = kInt, .default_text = "10000",
       .range = "100..3600000", .doc = "A follower behind for longer leaves the in-sync replicas."},
      {.section = "raft.advanced", .key = "enable_leadership_transfer", .type = kBool, .default_text = "true",
       .range = "",
       .doc = "A node that stops hands its leaderships over, so that clients see no gap."},
      {.section = "raft.advanced", .key = "leadership_transfer_timeout_ms", .type = kInt, .default_text = "5000",
       .range = "100..600000", .doc = "How long a stopping node waits until others have taken over all that it leads."},
      {.section = "raft.advanced", .key = "batch_append_entries", .type = kBool, .default_text = "true", .range = "",
       .doc = "Sends several entries in one message; false: one each, which is slower."},
      {.section = "raft.advanced", .key = "max_append_entries_size", .type = kInt, .default_text = "1048576",
       .range = "1024..67108864",
       .doc = "Bytes of entries in one message; one entry always goes. At most half of what the transport carries in a "
              "frame."},
      {.section = "raft.advanced", .key = "recovery_max_bytes_per_second", .type = kBytes, .default_text = "256MiB",
       .range = "0..1TiB",
       .doc = "The rate at which this node sends to replicas that catch up, and at which its own replicas catch up, "
              "for all partitions together; 0: no limit. It does not slow new records."},
  };
}

// clang-format on
}  // namespace

const std::vector<OptionSpec>& KernelOptions() {
  static const Specs options = [] {
    Specs all;
    for (Specs part : {BrokerOptions(), MemoryOptions(), BrokerLimits(), SecurityOptions(), AdminOptions(),
                       LogOptions(), ClusterOptions(), DatacenterOptions(), BalancerOptions(), ArchiveOptions(),
                       GroupOptions(), TransactionOptions(), RaftOptions(), PluginOptions(), SecurityPluginOptions()}) {
      for (OptionSpec& spec : part) all.push_back(std::move(spec));
    }
    return all;
  }();
  return options;
}

const std::vector<SectionDoc>& KernelSections() {
  static const std::vector<SectionDoc> sections = {
      {"broker", "This process: its listeners, directories and limits."},
      {"security", "Who Kafka clients are, and what they may do."},
      {"security.oauth", "The tokens of SASL OAUTHBEARER."},
      {"admin", "The endpoint for operators."},
      {"log", "What this process writes about itself."},
      {"plugins", "What holds for all plugins."},
      {"plugins.log_store", "The storage of partition logs. The plugin's own keys stand beside `plugin`."},
      {"plugins.metrics_exporter", "The format of the metrics at `/metrics`."},
      {"plugins.transport", "The messages between nodes."},
      {"plugins.discovery", "How nodes find each other."},
      {"plugins.snapshot_sink", "The store of the archive."},
      {"plugins.authenticator", "A vendor's check of passwords and tokens."},
      {"plugins.authorizer", "A vendor's policy engine."},
      {"plugins.link_source", "The reader of other clusters, for links."},
      {"plugins.client_metrics", "The receiver of client telemetry."},
      {"plugins.topic_policy", "The rules for topics."},
      {"cluster", "This node's place in its cluster."},
      {"cluster.peers", "The nodes of the cluster."},
      {"cluster.discovery", "Where the list of nodes comes from."},
      {"cluster.datacenters", "[Clusters that span datacenters](datacenters.md)."},
      {"balancer", "The automatic placement of leaders and replicas."},
      {"archive", "The copy of all partitions and of the metadata in the snapshot sink."},
      {"groups", "Consumer groups."},
      {"transactions", "Transactions of producers."},
      {"raft", "Consensus: timing, snapshots, flow."},
      {"raft.advanced", "Consensus: lag, leadership transfer, batching."},
  };
  return sections;
}

}  // namespace chronik::config
