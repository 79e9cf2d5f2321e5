// SPDX-License-Identifier: Apache-2.0
// The kernel's own keys. A row says all about its key, and names the members that it fills.
#include "kernel/config/kernel_options.h"

#include "kernel/config/security_options.h"
#include "kernel/config/settings.h"
#include "kernel/model/settings.h"

namespace chronik::config {
namespace {

using Specs = std::vector<OptionSpec>;
using enum OptionType;
using enum KafkaFit;

constexpr int kMebibyteShift = 20;

// CrossCheck has refused a text that cannot be parsed.
void SetAdminListen(Settings& settings, const std::string& text) { settings.admin = ParseAdminListen(text).value(); }

void SetLevelOfLog(LogSettings& log, const std::string& name) {
  log.level = LogLevel::kInfo;
  if (name == "debug") log.level = LogLevel::kDebug;
  if (name == "warn") log.level = LogLevel::kWarn;
  if (name == "error") log.level = LogLevel::kError;
}

void SetLogFormat(LogSettings& log, const std::string& name) { log.json = name == "json"; }

void SetRestartCheck(model::Settings& settings, const std::string& name) { settings.strict_restart = name == "strict"; }

void SetDiscoveryMode(ClusterSettings& cluster, const std::string& name) { cluster.discovered = name != "static"; }

void SetMigrationPolicy(model::Settings& settings, const std::string& name) {
  settings.groups.upgrades = name == "bidirectional" || name == "upgrade";
  settings.groups.downgrades = name == "bidirectional" || name == "downgrade";
}

void SetSnapshotMebibytes(model::Settings& settings, uint64_t size) {
  settings.snapshot_max_log_bytes = size << kMebibyteShift;
}

void SetChunkMebibytes(archive::Options& options, uint64_t size) { options.chunk_bytes = size << kMebibyteShift; }

void SetChunkCodec(archive::Options& options, const std::string& name) {
  options.codec = records::Codec::kNone;
  if (name == "zstd") options.codec = records::Codec::kZstd;
  if (name == "gzip") options.codec = records::Codec::kGzip;
}

// clang-format off: a field a line would make a page of every four keys.

Specs BrokerOptions() {
  return {
      {.section = "broker", .key = "listen", .type = kHostPort, .default_text = "127.0.0.1:9092", .range = "",
       .doc = "Where Kafka clients connect. Port 0 lets the system choose; 0.0.0.0 stands for every address of this "
              "machine. Unless it is set, a node listens where it is advertised: at `advertised_listener`, or at the `addr` "
              "of its peer entry. If that fails, it warns and uses the default.",
       .flag = "listen",
       .kafka_names = {"listeners"}, .fills = {&BrokerSettings::listen}},
      {.section = "broker", .key = "advertised_listener", .type = kHostPort, .default_text = "", .range = "",
       .doc = "The address that clients are told to connect to, if it is not the one this process listens on "
              "(containers, NAT). Required when `listen` is 0.0.0.0 or [::], unless `cluster.peers.nodes` has this "
              "node's `addr`.",
       .flag = "advertised-listener", .may_be_empty = true,
       .kafka_names = {"advertised.listeners"}, .fills = {&BrokerSettings::advertised_listener}},
      {.section = "broker", .key = "listeners", .type = kListeners, .default_text = "", .range = "",
       .doc = "Named Kafka listeners (docs/security.md): `{ name, listen, advertised, protocol, tls_cert_file, tls_key_file, "
              "tls_ca_file, tls_client_auth }`. They replace `listen`, unless that or `advertised_listener` is set. As a "
              "variable: `INSIDE@0.0.0.0:9092;protocol=plaintext;advertised=host:9092,OUTSIDE@...`.",
       .scope = Scope::kCluster},
      {.section = "broker", .key = "rpc_listen", .type = kHostPort, .default_text = "", .range = "",
       .doc = "Where other nodes connect; empty: the `rpc_addr` of this node's peer entry. It is the default of the "
              "transport's `listen`.",
       .flag = "rpc-listen", .may_be_empty = true,
       .kafka_names = {"inter.broker.listener.name"}, .fills = {&BrokerSettings::rpc_listen}},
      {.section = "broker", .key = "http_listen", .type = kHostPort, .default_text = "127.0.0.1:9644", .range = "",
       .doc = "Where health, readiness and metrics are served over HTTP. It is the default of the metrics "
              "exporter's `listen`. The exporter has the keys for TLS and a password.",
       .flag = "http-listen",
       .fills = {&BrokerSettings::http_listen}},
      {.section = "broker", .key = "data_dir", .type = kPath, .default_text = "./chronik-data", .range = "",
       .doc = "Everything this node stores. One process at a time may use it.", .flag = "data-dir",
       .kafka_names = {"log.dirs", "log.dir"}, .fills = {&BrokerSettings::data_dir}},
      {.section = "broker", .key = "plugin_dir", .type = kPath, .default_text = "", .range = "",
       .doc = "Where plugins are looked for.", .flag = "plugin-dir",
       .default_doc = "`../lib/chronik/plugins` beside the binary's folder", .may_be_empty = true,
       .scope = Scope::kCopied, .fills = {&BrokerSettings::plugin_dir}},
      {.section = "broker", .key = "shards", .type = kInt, .default_text = "0", .range = "0..1024",
       .doc = "Threads that serve partitions and connections; 0: one for each core that CPU affinity and the "
              "cgroup's quota allow, but at most 64, and one for each 32 MiB of `memory_budget`.",
       .fills = {&BrokerSettings::shards}},
      {.section = "broker", .key = "auto_create_topics", .type = kBool, .default_text = "true", .range = "",
       .doc = "Creates a topic when a client first asks for it.",
       .scope = Scope::kCluster, .kafka_names = {"auto.create.topics.enable"},
       .fills = {&model::Settings::auto_create_topics}},
      {.section = "broker", .key = "default_partitions", .type = kInt, .default_text = "1", .range = "1..10000",
       .doc = "Partitions of a topic that is created without saying how many.",
       .scope = Scope::kCluster, .kafka_names = {"num.partitions"}, .fills = {&model::Settings::default_partitions}},
      {.section = "broker", .key = "fetch_from_followers", .type = kBool, .default_text = "false", .range = "",
       .doc = "Serves committed records from followers, too, and sends consumers with a client.rack to one in their rack "
              "(KIP-392).",
       .environment = "CHRONIK_FETCH_FROM_FOLLOWERS",
       .scope = Scope::kCluster, .kafka_names = {"replica.selector.class"},
       .kafka_values = "org.apache.kafka.common.replica.RackAwareReplicaSelector=true|"
                       "org.apache.kafka.common.replica.LeaderSelector=false",
       .fills = {&model::Settings::fetch_from_followers}},
  };
}

Specs TopicOptions() {
  return {
      {.section = "broker", .key = "initial_topics", .type = kStringList, .default_text = "", .range = "",
       .doc = "Topics that each start creates if they are missing, as `NAME:PARTITIONS:REPLICAS`, optionally with "
              "`:CLEANUP_POLICY`."},
      {.section = "broker", .key = "delete_topics", .type = kBool, .default_text = "true", .range = "",
       .doc = "Lets clients delete topics. The dynamic config `delete.topic.enable` overrides it.",
       .scope = Scope::kCluster, .kafka_names = {"delete.topic.enable"}},
  };
}

Specs MemoryOptions() {
  return {
      {.section = "broker", .key = "memory_budget", .type = kBytes, .default_text = "0", .range = "0..16TiB",
       .doc = "The ceiling that caches, requests, responses, compaction and the log store share; at least 64 MiB are used. "
              "0: three quarters of the cgroup's memory limit, or half of the machine's memory.",
       .fills = {&BrokerSettings::memory_budget_bytes}},
      {.section = "broker", .key = "max_partitions", .type = kInt, .default_text = "0", .range = "0..100000000",
       .doc = "Replicas on one node beyond which clients cannot create topics or partitions. 0: one for each 24 KiB of "
              "`memory_budget`. The node that receives the request applies its value to all nodes.",
       .fills = {&BrokerSettings::max_partitions}},
      {.section = "broker", .key = "max_groups", .type = kInt, .default_text = "0", .range = "0..1000000000",
       .doc = "Consumer groups beyond which clients cannot create more, and likewise transactional ids. Each partition of "
              "the internal topics takes an equal part. 0: one for each 4 KiB of `memory_budget`.",
       .fills = {&BrokerSettings::max_groups}},
  };
}

Specs BrokerLimits() {
  return {
      {.section = "broker", .key = "max_connections", .type = kInt, .default_text = "10000", .range = "1..1000000",
       .doc = "Client connections at a time; one more is closed at once.",
       .kafka_names = {"max.connections"}, .kafka_fit = kNearest, .fills = {&BrokerSettings::max_connections}},
      {.section = "broker", .key = "max_connections_per_ip", .type = kInt, .default_text = "2147483647",
       .range = "1..2147483647",
       .doc = "Client connections at a time from one IP address. The dynamic config of Kafka's name overrides it.",
       .scope = Scope::kCopied, .kafka_names = {"max.connections.per.ip"}},
      {.section = "broker", .key = "fetch_max_bytes", .type = kBytes, .default_text = "55MiB", .range = "1KiB..55MiB",
       .doc = "The most records in one Fetch response, unless its first batch is larger. Capped by `memory_budget`.",
       .scope = Scope::kCopied, .kafka_names = {"fetch.max.bytes"}, .kafka_fit = kNearest,
       .fills = {&model::Settings::fetch_max_bytes}},
      {.section = "broker", .key = "connections_max_idle", .type = kDuration, .default_text = "10m", .range = "1s..876000h",
       .doc = "A connection without a request for so long is closed.",
       .scope = Scope::kCopied, .kafka_names = {"connections.max.idle.ms"}, .kafka_values = "-1=876000h",
       .kafka_fit = kNearest, .fills = {&BrokerSettings::connections_max_idle}},
      {.section = "broker", .key = "socket_request_max_bytes", .type = kBytes, .default_text = "100MiB",
       .range = "1KiB..1GiB", .doc = "The largest request; a client that announces a larger one is disconnected.",
       .scope = Scope::kCopied, .kafka_names = {"socket.request.max.bytes"}, .kafka_fit = kNearest,
       .fills = {&BrokerSettings::socket_request_bytes_max, &model::Settings::request_max_bytes}},
      {.section = "broker", .key = "max_request_memory_per_connection", .type = kBytes, .default_text = "128MiB",
       .range = "1KiB..16GiB",
       .doc = "Memory for the unanswered requests and unsent responses of one connection. Beyond it the connection "
              "is not read. One Fetch response, of up to 55 MiB, is pending at a time. At least "
              "`socket_request_max_bytes`.",
       .fills = {&BrokerSettings::connection_request_bytes_max}},
      {.section = "broker", .key = "max_request_memory", .type = kBytes, .default_text = "512MiB",
       .range = "1KiB..1TiB",
       .doc = "Memory for the requests and responses of all connections. Beyond it large requests are read one at a "
              "time, unread Fetch responses are freed, and connections that send slowly or do not read are closed. "
              "At least `max_request_memory_per_connection`. Capped by its share of `memory_budget`.",
       .kafka_names = {"queued.max.request.bytes"}, .kafka_values = "-1=512MiB", .kafka_fit = kNearest,
       .fills = {&BrokerSettings::request_bytes_max}},
      {.section = "broker", .key = "message_max_bytes", .type = kBytes, .default_text = "1048588",
       .range = "1..1GiB",
       .doc = "The largest record batch, compressed as it comes. At most `socket_request_max_bytes`, and what the log store takes.",
       .scope = Scope::kCluster, .kafka_names = {"message.max.bytes"}, .kafka_fit = kNearest,
       .fills = {&BrokerSettings::message_bytes_max, &model::Settings::message_max_bytes}},
  };
}

Specs UpkeepOptions() {
  return {
      {.section = "broker", .key = "log_cleaner_backoff", .type = kDuration, .default_text = "15s",
       .range = "100ms..24h",
       .doc = "The pause of log compaction when no partition needs it.",
       .scope = Scope::kCopied, .kafka_names = {"log.cleaner.backoff.ms"}, .kafka_fit = kNearest,
       .fills = {&model::Settings::cleaner_backoff}},
      {.section = "broker", .key = "log_cleaner_dedupe_buffer_size", .type = kBytes, .default_text = "128MiB",
       .range = "1MiB..1TiB",
       .doc = "Memory for keys during compaction, which the shards borrow in turn; a key takes 20 bytes. A partition "
              "with more new keys than fit is compacted in several passes. Capped by its share of `memory_budget`.",
       .scope = Scope::kCopied, .kafka_names = {"log.cleaner.dedupe.buffer.size"}, .kafka_fit = kNearest,
       .fills = {&BrokerSettings::log_cleaner_dedupe_buffer_bytes}},
      {.section = "broker", .key = "log_retention_bytes", .type = kInt, .default_text = "-1",
       .range = "-1..9223372036854775807",
       .doc = "The size beyond which a partition's oldest segments are deleted; -1: no limit. A topic's "
              "`retention.bytes` overrides it.",
       .scope = Scope::kCluster, .kafka_names = {"log.retention.bytes"},
       .fills = {&model::Settings::retention_bytes}},
      {.section = "broker", .key = "producer_id_expiration", .type = kDuration, .default_text = "24h", .range = "1ms..597h",
       .doc = "How long a partition remembers an idle producer; checked with retention. Keep it above the producers' "
              "`delivery.timeout.ms`, or a late retry is stored twice.",
       .scope = Scope::kCluster, .kafka_names = {"producer.id.expiration.ms"},
       .fills = {&model::Settings::producer_id_expiration}},
      {.section = "broker", .key = "log_retention_check_interval", .type = kDuration, .default_text = "5m",
       .range = "100ms..24h", .doc = "How often retention by age and by size is applied.",
       .scope = Scope::kCopied, .kafka_names = {"log.retention.check.interval.ms"}, .kafka_fit = kNearest,
       .fills = {&model::Settings::retention_check_interval}},
      {.section = "broker", .key = "log_retention_ms", .type = kInt, .default_text = "604800000",
       .range = "-1..9223372036854775807",
       .doc = "Age at which segments are deleted, by their newest timestamps; -1: never. A topic's `retention.ms` comes first.",
       .scope = Scope::kCluster, .kafka_names = {"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
       .fills = {&model::Settings::retention_ms}},
      {.section = "broker", .key = "log_scrub_bytes_per_second", .type = kBytes, .default_text = "4MiB",
       .range = "0..1TiB",
       .doc = "How fast the node reads its logs in the background, to find and repair corrupt entries; 0: never.",
       .scope = Scope::kCopied, .fills = {&model::Settings::scrub_bytes_per_second}},
      {.section = "broker", .key = "log_scrub_interval", .type = kDuration, .default_text = "24h", .range = "1s..8760h",
       .doc = "The least time between the beginnings of two scrubs of all logs.",
       .scope = Scope::kCopied, .fills = {&model::Settings::scrub_interval}},
      {.section = "broker", .key = "shutdown_timeout", .type = kDuration, .default_text = "30s", .range = "1s..1h",
       .doc = "How long a stop waits for requests that are being served. The archive's last uploads get half as long.",
       .fills = {&BrokerSettings::shutdown_timeout}},
      {.section = "broker", .key = "migrate", .type = kBool, .default_text = "false", .range = "",
       .doc = "Lets the node start on data of cluster versions 1 to 4, and raise them to 5. Stop all nodes first; none "
              "can go back to a release before 0.5.0.",
       .fills = {&BrokerSettings::migrate}},
  };
}

Specs AdminOptions() {
  return {
      {.section = "admin", .key = "listen", .type = kString, .default_text = "unix", .range = "",
       .doc = "Where `chronikctl` and other tools of operators ask over HTTP (docs/admin-api.md): `unix`, the socket "
              "`admin.sock` in the data directory, which only the broker's own user can open; `off`; or the host:port "
              "of a loopback address, which every user of this machine can reach. There is no authentication, so that "
              "other addresses are refused.",
       .fills = {&SetAdminListen}},
      {.section = "admin", .key = "remote", .type = kEnum, .default_text = "authorized", .range = "",
       .choices = {"authorized", "open", "off"},
       .doc = "Who may use the admin API through the Kafka listeners, as `chronikctl --bootstrap` does. `authorized`: "
              "clients that the ACLs allow, and nobody without `security.authorization`. `open`: the same, but "
              "everybody without `security.authorization`.",
       .scope = Scope::kCopied},
  };
}

Specs LogOptions() {
  return {
      {.section = "log", .key = "level", .type = kEnum, .default_text = "info", .range = "",
       .choices = {"debug", "info", "warn", "error"}, .doc = "The least severe messages that are written.",
       .fills = {&SetLevelOfLog}},
      {.section = "log", .key = "format", .type = kEnum, .default_text = "text", .range = "",
       .choices = {"text", "json"},
       .doc = "`json`: one object a line, with `time`, `level`, `thread`, `source` and `message`. Crash reports, "
              "errors in the configuration and the header of a file in `directory` stay text.",
       .fills = {&SetLogFormat}},
      {.section = "log", .key = "directory", .type = kPath, .default_text = "", .range = "",
       .doc = "Log files go here, and reports of crashes into `chronikd.crash`; empty: standard error only.",
       .may_be_empty = true,
       .fills = {&LogSettings::directory}},
      {.section = "log", .key = "max_file_size", .type = kBytes, .default_text = "100MiB", .range = "1MiB..4095MiB",
       .doc = "A log file that has reached this is closed, and another begun, as at every start. Files are never opened "
              "again: logrotate has nothing to do here.",
       .fills = {&LogSettings::file_bytes_max}},
      {.section = "log", .key = "retention_days", .type = kInt, .default_text = "30", .range = "0..3650",
       .doc = "Log files in `directory` that were last written to so many days ago are removed; 0: never.",
       .fills = {&LogSettings::retention_days}},
  };
}

Specs PluginOptions() {
  return {
      {.section = "plugins", .key = "allow_volatile_log_store", .type = kBool, .default_text = "false", .range = "",
       .doc = "Lets a log store run that loses everything when the process ends, such as log_memory.",
       .scope = Scope::kCopied, .fills = {&Settings::allow_volatile_log_store}},
      {.section = "plugins", .key = "allow_ld_env", .type = kBool, .default_text = "false", .range = "",
       .doc = "Loads plugins although LD_PRELOAD or LD_LIBRARY_PATH is set, which can replace their code.",
       .scope = Scope::kCopied, .fills = {&Settings::allow_ld_env}},
      {.section = "plugins", .key = "require_pin", .type = kBool, .default_text = "false", .range = "",
       .doc = "Refuses a plugin whose file is not pinned by `sha256`; for production.",
       .scope = Scope::kCopied},
      {.section = "plugins", .key = "allow_draft", .type = kBool, .default_text = "false", .range = "",
       .doc = "Loads plugins that offer a draft interface, which the next version may change or drop.",
       .scope = Scope::kCopied},
      {.section = "plugins", .key = "checks", .type = kEnum, .default_text = "auto", .range = "",
       .choices = {"auto", "off", "report", "full"},
       .doc = "Checks each call of a plugin against the rules of its interface (interfaces/ABI.md). `report` logs "
              "and counts violations, `full` also ends the process, `off` costs nothing; `auto`: `full` in a debug "
              "build of the broker, otherwise `off`.",
       .flag = "check-plugins",
       .scope = Scope::kCopied, .fills = {&Settings::plugin_checks}},
  };
}

Specs ClusterOptions() {
  return {
      {.section = "cluster", .key = "enabled", .type = kBool, .default_text = "false", .range = "",
       .doc = "Joins the nodes of [cluster.peers]; false: a single node.", .environment = "CHRONIK_CLUSTER_ENABLED",
       .fills = {&ClusterSettings::enabled}},
      {.section = "cluster", .key = "node_id", .type = kInt, .default_text = "1", .range = "1..2147483647",
       .doc = "This node's id, unique in the cluster and kept for life; clients see it as the broker id.",
       .environment = "CHRONIK_NODE_ID", .flag = "node-id",
       .kafka_names = {"node.id", "broker.id"}, .fills = {&BrokerSettings::node_id, &model::Settings::node_id}},
      {.section = "cluster", .key = "id", .type = kString, .default_text = "", .range = "",
       .doc = "The id under which clients know a new cluster, as Kafka's `CLUSTER_ID`; empty: a random one. An existing "
              "cluster keeps its id. Nodes, `chronikctl` and the archive use it with a random suffix.",
       .may_be_empty = true, .fills = {&model::Settings::chosen_cluster_id}},
      {.section = "cluster", .key = "rack", .type = kString, .default_text = "", .range = "",
       .doc = "This node's rack or zone, over which replicas are spread; if empty, that of its entry in [cluster.peers].",
       .may_be_empty = true,
       .kafka_names = {"broker.rack"}, .fills = {&model::Settings::rack}},
      {.section = "cluster", .key = "replication_factor", .type = kInt, .default_text = "3", .range = "1..15",
       .doc = "Replicas of a new partition, unless its creator says otherwise; 1 where `cluster.enabled` is false.",
       .scope = Scope::kCluster, .kafka_names = {"default.replication.factor"},
       .fills = {&model::Settings::default_replication_factor}, .only_in_cluster = true},
      {.section = "cluster", .key = "raise_two_replicas", .type = kBool, .default_text = "true", .range = "",
       .doc = "Gives three replicas to a new topic that asks for two, if three nodes can hold it. Two replicas tolerate no "
              "failure, because a partition needs a majority. Replicas that a request names stay as they are.",
       .scope = Scope::kCluster, .fills = {&model::Settings::raise_two_replicas}, .only_in_cluster = true},
      {.section = "cluster", .key = "join_timeout", .type = kDuration, .default_text = "5m", .range = "1s..24h",
       .doc = "How long a starting node waits for a majority of [cluster.peers] before it gives up.",
       .fills = {&model::Settings::join_timeout}, .only_in_cluster = true},
      {.section = "cluster", .key = "bootstrap_grace", .type = kDuration, .default_text = "24h", .range = "0s..24h",
       .doc = "How long a majority of empty nodes waits for the rest of [cluster.peers] before it founds a cluster. A "
              "missing node may hold an existing one, so the default outlasts `join_timeout`: founding needs all nodes.",
       .fills = {&model::Settings::bootstrap_grace}, .only_in_cluster = true},
      {.section = "cluster", .key = "restart_check", .type = kEnum, .default_text = "stamps", .range = "",
       .choices = {"stamps", "strict"},
       .doc = "The protection against an old copy of the data directory. `stamps`: the node is refused if a peer has seen "
              "a later state of it, and if its files are copies, each replica waits until it has heard from all other "
              "replicas of its group. `strict`: the replicas wait so after every start.",
       .scope = Scope::kCopied, .fills = {&SetRestartCheck}, .only_in_cluster = true},
      {.section = "cluster", .key = "min_insync_replicas", .type = kInt, .default_text = "2", .range = "1..15",
       .doc = "The default of a topic's `min.insync.replicas`: how many replicas must hold a record before a "
              "producer with acks=all gets its response. With fewer in sync, the record is refused. At most "
              "`replication_factor`; capped at a topic's number of replicas.",
       .scope = Scope::kCluster, .kafka_names = {"min.insync.replicas"},
       .fills = {&model::Settings::min_insync_replicas}, .only_in_cluster = true},
      {.section = "cluster.peers", .key = "nodes", .type = kPeers, .default_text = "", .range = "",
       .doc = "All nodes, this one too: `{ id, addr = \"host:kafka_port\", rpc_addr = \"host:port\", rack, "
              "datacenter }`; `rpc_addr` is the Kafka port + 10000 unless it is given. As a variable: "
              "`1@host:9092;rack=r1,2@host2:9092`, or `host:9092,host2:9092`, whose ids count from 1.",
       .environment = "CHRONIK_CLUSTER_PEERS",
       .kafka_names = {"controller.quorum.voters", "controller.quorum.bootstrap.servers"},
       .fills = {&ClusterSettings::peers}},
      {.section = "cluster.discovery", .key = "mode", .type = kEnum, .default_text = "static", .range = "",
       .choices = {"static", "dns", "etcd", "consul"},
       .doc = "How nodes find each other: by [cluster.peers], by DNS SRV records, or by registering in etcd or Consul. "
              "Discovered addresses come before those of [cluster.peers], which are used until there is an answer and may "
              "be left out.",
       .environment = "CHRONIK_CLUSTER_DISCOVERY_MODE",
       .scope = Scope::kCopied, .fills = {&SetDiscoveryMode}},
      {.section = "cluster.discovery", .key = "dns_service", .type = kString, .default_text = "", .range = "",
       .doc = "The name whose SRV records list the nodes, like `_chronik._tcp.brokers.default.svc.cluster.local`. "
              "It is the default of the discovery's `service`.",
       .environment = "CHRONIK_CLUSTER_DNS_SERVICE", .may_be_empty = true,
       .scope = Scope::kCopied},
      {.section = "cluster.discovery", .key = "founders", .type = kInt, .default_text = "0", .range = "0..64",
       .doc = "Without [cluster.peers]: the number of nodes that bootstrap the cluster, the same on each of them. A "
              "new node waits until discovery names exactly that many, itself included; they become the initial "
              "voters. 0: the node only joins an existing cluster.",
       .fills = {&model::Settings::founders_to_discover}, .only_in_cluster = true},
  };
}

Specs GroupOptions() {
  return {
      {.section = "groups", .key = "offsets_topic_partitions", .type = kInt, .default_text = "50", .range = "1..1000",
       .doc = "The number of partitions with which `__consumer_offsets` is created. Their leaders coordinate the "
              "groups. Cannot be changed later.",
       .scope = Scope::kCluster, .kafka_names = {"offsets.topic.num.partitions"},
       .fills = {&model::Settings::offsets_topic_partitions}},
      {.section = "groups", .key = "initial_rebalance_delay", .type = kDuration, .default_text = "3s",
       .range = "0s..597h",
       .doc = "How long an empty group waits for more members before its first assignment.",
       .scope = Scope::kCluster, .kafka_names = {"group.initial.rebalance.delay.ms"},
       .fills = {&groups::Options::initial_rebalance_delay}},
      {.section = "groups", .key = "min_session_timeout", .type = kDuration, .default_text = "6s", .range = "0s..597h",
       .doc = "The shortest session timeout that a member may ask for.",
       .scope = Scope::kCluster, .kafka_names = {"group.min.session.timeout.ms"},
       .fills = {&groups::Options::min_session_timeout}},
      {.section = "groups", .key = "max_session_timeout", .type = kDuration, .default_text = "30m", .range = "1ms..597h",
       .doc = "The longest session timeout that a member may ask for.",
       .scope = Scope::kCluster, .kafka_names = {"group.max.session.timeout.ms"},
       .fills = {&groups::Options::max_session_timeout}},
      {.section = "groups", .key = "offsets_retention", .type = kDuration, .default_text = "168h",
       .range = "1m..876000h",
       .doc = "How long the committed offsets of a group without members are kept. Unless it is set, they also stay "
              "for as long as their topic keeps a record.",
       .scope = Scope::kCluster, .kafka_names = {"offsets.retention.minutes"}, .kafka_fit = kNearest,
       .fills = {&groups::Options::offsets_retention}},
      {.section = "groups", .key = "offsets_retention_check_interval", .type = kDuration, .default_text = "10m",
       .range = "100ms..24h", .doc = "How often expired offsets are removed.",
       .scope = Scope::kCopied, .kafka_names = {"offsets.retention.check.interval.ms"}, .kafka_fit = kNearest,
       .fills = {&groups::Options::expiry_interval}},
      {.section = "groups", .key = "max_offset_metadata_bytes", .type = kInt, .default_text = "4096", .range = "0..32767",
       .doc = "The longest text that a client may commit with an offset.",
       .scope = Scope::kCluster, .kafka_names = {"offset.metadata.max.bytes"}, .kafka_fit = kNearest,
       .fills = {&groups::Options::max_offset_metadata_bytes}},
      {.section = "groups", .key = "max_size", .type = kInt, .default_text = "10000", .range = "1..2147483647",
       .doc = "The most members of a classic group.",
       .scope = Scope::kCluster, .kafka_names = {"group.max.size"}, .fills = {&groups::Options::max_group_size}},
  };
}

Specs ConsumerProtocolOptions() {
  return {
      {.section = "groups", .key = "consumer_protocol", .type = kBool, .default_text = "true", .range = "",
       .doc = "Serves consumers with `group.protocol=consumer` (KIP-848). Without it they fail with `UNSUPPORTED_VERSION`.",
       .scope = Scope::kCluster, .kafka_names = {"group.coordinator.rebalance.protocols"},
       .fills = {&groups::Options::consumer_protocol}},
      {.section = "groups", .key = "migration_policy", .type = kEnum, .default_text = "bidirectional",
       .range = "", .choices = {"bidirectional", "upgrade", "downgrade", "disabled"},
       .doc = "The directions in which a group with members may change between the classic protocol and KIP-848.",
       .scope = Scope::kCluster, .kafka_names = {"group.consumer.migration.policy"}, .fills = {&SetMigrationPolicy}},
      {.section = "groups", .key = "consumer_session_timeout", .type = kDuration, .default_text = "45s",
       .range = "100ms..30m",
       .doc = "How long a KIP-848 consumer keeps its partitions without a heartbeat. A group's configs override this key "
              "and the next two.",
       .scope = Scope::kCluster, .kafka_names = {"group.consumer.session.timeout.ms"},
       .fills = {&groups::Options::consumer_session_timeout}},
      {.section = "groups", .key = "consumer_heartbeat_interval", .type = kDuration, .default_text = "5s",
       .range = "10ms..30s", .doc = "The time between its heartbeats. It must be below `consumer_session_timeout`.",
       .scope = Scope::kCluster, .kafka_names = {"group.consumer.heartbeat.interval.ms"},
       .fills = {&groups::Options::consumer_heartbeat_interval}},
      {.section = "groups", .key = "consumer_assignment_interval", .type = kDuration, .default_text = "0s",
       .range = "0s..10m", .doc = "The least time between two assignments of such a group.",
       .scope = Scope::kCluster, .kafka_names = {"group.consumer.assignment.interval.ms"},
       .fills = {&groups::Options::consumer_assignment_interval}},
      {.section = "groups", .key = "consumer_assignor", .type = kEnum, .default_text = "uniform", .range = "",
       .choices = {"uniform", "range"}, .doc = "The assignor of such a group, unless its members ask for the other.",
       .scope = Scope::kCluster, .kafka_names = {"group.consumer.assignors"},
       .kafka_values = "uniform,range=uniform|range,uniform=range|uniform=uniform|range=range",
       .fills = {&groups::Options::default_assignor}},
      {.section = "groups", .key = "consumer_max_size", .type = kInt, .default_text = "10000", .range = "1..2147483647",
       .doc = "The most members of such a group.",
       .scope = Scope::kCluster, .kafka_names = {"group.consumer.max.size"},
       .fills = {&groups::Options::max_consumer_group_size}},
  };
}

Specs TransactionOptions() {
  return {
      {.section = "transactions", .key = "state_topic_partitions", .type = kInt, .default_text = "50", .range = "1..1000",
       .doc = "The number of partitions with which `__transaction_state` is created. Their leaders coordinate the "
              "transactions. Cannot be changed later.",
       .scope = Scope::kCluster, .kafka_names = {"transaction.state.log.num.partitions"},
       .fills = {&model::Settings::transactions_topic_partitions}},
      {.section = "transactions", .key = "max_timeout", .type = kDuration, .default_text = "15m", .range = "1ms..597h",
       .doc = "The longest transaction timeout that a producer may ask for.",
       .scope = Scope::kCluster, .kafka_names = {"transaction.max.timeout.ms"},
       .fills = {&txn::Options::max_timeout}},
      {.section = "transactions", .key = "id_expiration", .type = kDuration, .default_text = "168h",
       .range = "1ms..876000h",
       .doc = "How long a transactional id without transactions is remembered.",
       .scope = Scope::kCluster, .kafka_names = {"transactional.id.expiration.ms"},
       .fills = {&txn::Options::id_expiration}},
      {.section = "transactions", .key = "id_expiration_check_interval", .type = kDuration, .default_text = "1h",
       .range = "100ms..24h", .doc = "How often expired transactional ids are removed.",
       .scope = Scope::kCopied, .kafka_names = {"transaction.remove.expired.transaction.cleanup.interval.ms"},
       .kafka_fit = kNearest, .fills = {&txn::Options::expiry_interval}},
      {.section = "transactions", .key = "timeout_check_interval", .type = kDuration, .default_text = "10s",
       .range = "10ms..1h",
       .doc = "How often the coordinator looks for transactions that took too long, and aborts them.",
       .scope = Scope::kCluster, .kafka_names = {"transaction.abort.timed.out.transaction.cleanup.interval.ms"},
       .kafka_fit = kNearest,
       .fills = {&txn::Options::abort_interval}},
  };
}

Specs RaftOptions() {
  return {
      {.section = "raft", .key = "election_timeout_ms", .type = kInt, .default_text = "1000", .range = "50..60000",
       .doc = "A follower that hears nothing for so long stands for election. At least three times "
              "`heartbeat_interval_ms`.",
       .environment = "CHRONIK_RAFT_ELECTION_TIMEOUT_MS",
       .scope = Scope::kCluster, .kafka_names = {"controller.quorum.election.timeout.ms"}, .kafka_fit = kNearest,
       .fills = {&RaftSettings::election_timeout}},
      {.section = "raft", .key = "heartbeat_interval_ms", .type = kInt, .default_text = "100", .range = "10..20000",
       .doc = "How often a leader shows that it lives.",
       .scope = Scope::kCluster, .fills = {&RaftSettings::heartbeat_interval}},
      {.section = "raft", .key = "snapshot_max_log_size_mb", .type = kInt, .default_text = "64", .range = "1..1048576",
       .doc = "The growth of a log, in MiB, after which the metadata's log is truncated, or a partition uploads a "
              "chunk to the archive.",
       .environment = "CHRONIK_RAFT_SNAPSHOT_SIZE_MB",
       .scope = Scope::kCopied, .fills = {&SetSnapshotMebibytes, &SetChunkMebibytes}},
      {.section = "raft", .key = "snapshot_min_interval_entries", .type = kInt, .default_text = "10000",
       .range = "1..1000000000", .doc = "The least number of entries between two snapshots. A chunk waits for them only until it has four "
              "times `snapshot_max_log_size_mb`, and that of a tiered topic does not wait.",
       .scope = Scope::kCopied,
       .fills = {&model::Settings::snapshot_min_interval_entries, &archive::Options::chunk_entries}},
      {.section = "raft", .key = "snapshot_compression", .type = kEnum, .default_text = "zstd", .range = "",
       .choices = {"zstd", "gzip", "none"}, .doc = "How the blocks of chunks are compressed. Those that shrink by less than an eighth are stored as they are.",
       .scope = Scope::kCopied, .fills = {&SetChunkCodec}},
      {.section = "raft", .key = "rpc_timeout_ms", .type = kInt, .default_text = "5000", .range = "10..600000",
       .doc = "When a request to another node counts as lost; twice as long for those of transactions, which wait for a "
              "commit. Raft repeats its own messages by the heartbeat.",
       .scope = Scope::kCopied, .kafka_names = {"controller.quorum.request.timeout.ms"}, .kafka_fit = kNearest,
       .fills = {&RaftSettings::rpc_timeout}},
      {.section = "raft", .key = "max_inflight_messages", .type = kInt, .default_text = "256", .range = "1..65536",
       .doc = "Appends on their way to one follower.",
       .scope = Scope::kCopied, .fills = {&model::Settings::max_inflight_messages}},
      {.section = "raft.advanced", .key = "replica_lag_max_entries", .type = kInt, .default_text = "1000",
       .range = "1..1000000000", .doc = "A follower further behind leaves the in-sync replicas.",
       .scope = Scope::kCopied, .fills = {&model::Settings::replica_lag_max_entries}, .only_in_cluster = true},
      {.section = "raft.advanced", .key = "replica_lag_max_ms", .type = kInt, .default_text = "10000",
       .range = "100..3600000", .doc = "A follower behind for longer leaves the in-sync replicas.",
       .scope = Scope::kCopied, .kafka_names = {"replica.lag.time.max.ms"}, .kafka_fit = kNearest,
       .fills = {&model::Settings::replica_lag_max}, .only_in_cluster = true},
      {.section = "raft.advanced", .key = "enable_leadership_transfer", .type = kBool, .default_text = "true",
       .range = "",
       .doc = "A node that stops hands its leaderships over, so that clients see no gap.",
       .scope = Scope::kCopied, .kafka_names = {"controlled.shutdown.enable"},
       .fills = {&ClusterSettings::leadership_transfer}},
      {.section = "raft.advanced", .key = "leadership_transfer_timeout_ms", .type = kInt, .default_text = "5000",
       .range = "100..600000", .doc = "How long a stopping node waits until others have taken over all that it leads.",
       .scope = Scope::kCopied, .fills = {&ClusterSettings::leadership_transfer_timeout}},
      {.section = "raft.advanced", .key = "batch_append_entries", .type = kBool, .default_text = "true", .range = "",
       .doc = "Sends several entries in one message; false: one each, which is slower.",
       .scope = Scope::kCopied, .fills = {&RaftSettings::batches_appends}},
      {.section = "raft.advanced", .key = "max_append_entries_size", .type = kInt, .default_text = "1048576",
       .range = "1024..67108864",
       .doc = "Bytes of entries in one message; one entry always goes. At most half of what the transport carries in a "
              "frame.",
       .scope = Scope::kCopied, .fills = {&RaftSettings::max_append_bytes}},
      {.section = "raft.advanced", .key = "recovery_max_bytes_per_second", .type = kBytes, .default_text = "256MiB",
       .range = "0..1TiB",
       .doc = "The rate at which this node sends to replicas that catch up, and at which its own replicas catch up, "
              "for all partitions together; 0: no limit. It does not slow new records.",
       .scope = Scope::kCopied, .fills = {&model::Settings::recovery_bytes_per_second}},
  };
}

// clang-format on
}  // namespace

void DeclareKernel(Schema& schema) {
  for (Section& section : std::vector<Section>{
           {"broker", 100, "This process: its listeners, directories and limits."},
           {"security", 110, "Who Kafka clients are, and what they may do."},
           {"security.oauth", 120, "The tokens of SASL OAUTHBEARER."},
           {"admin", 130, "The endpoint for operators."},
           {"log", 140, "What this process writes about itself."},
           {"plugins", 150, "What holds for all plugins."},  // the kinds follow, up to 299
           {"cluster", 300, "This node's place in its cluster."},
           {"cluster.peers", 310, "The nodes of the cluster."},
           {"cluster.discovery", 320, "Where the list of nodes comes from."},
           {"groups", 600, "Consumer groups."},
           {"transactions", 610, "Transactions of producers."},
           {"raft", 700, "Consensus: timing, snapshots, flow."},
           {"raft.advanced", 710, "Consensus: lag, leadership transfer, batching."},
       }) {
    schema.AddSection(std::move(section));
  }
  for (const auto rows : {BrokerOptions, TopicOptions, MemoryOptions, BrokerLimits, UpkeepOptions, SecurityOptions,
                          OAuthOptions, AdminOptions, LogOptions, PluginOptions, ClusterOptions, GroupOptions,
                          ConsumerProtocolOptions, TransactionOptions, RaftOptions}) {
    schema.AddOptions(rows());
  }
  DeclareKernelPlugins(schema);
  DeclareTopicDefaults(schema);
  DeclareBalancerOptions(schema);
  DeclareArchiveOptions(schema);
}

}  // namespace chronik::config
