// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/node.h"

#include <malloc.h>
#include <poll.h>
#include <sys/random.h>

#include <algorithm>
#include <cerrno>
#include <future>

#include "kernel/admin/kernel_routes.h"
#include "kernel/base/version.h"
#include "kernel/broker/retention_keeper.h"
#include "kernel/config/kafka_names.h"
#include "kernel/config/kafka_values.h"
#include "kernel/config/scope.h"
#include "kernel/controller/membership/stamp_exchange.h"
#include "kernel/main/apply_file.h"
#include "kernel/main/check_plugins.h"
#include "kernel/main/data_directory.h"
#include "kernel/main/first_user.h"
#include "kernel/main/glog_sink.h"
#include "kernel/main/migration.h"
#include "kernel/main/node_impl.h"
#include "kernel/main/restorer.h"
#include "kernel/main/topics_at_start.h"
#include "kernel/metadata/cluster_id.h"
#include "kernel/server/stall_meter.h"

namespace chronik::main {
namespace {

// sysexits.h: what supervisors know.
constexpr int kExitSoftware = 70;
constexpr int kExitNeedsOperator = 78;

// Clients that send nothing for so long have gone where the partitions are now; those that never do are not waited for.
constexpr std::chrono::milliseconds kQuietBeforeStop{100};
constexpr std::chrono::milliseconds kLongestFarewell{1000};
// The sink's requests are cancelled soon, because their callers have stopped.
constexpr std::chrono::milliseconds kSinkStop{500};
// How long a shard may be silent: clients are sent elsewhere after the first, the process is restarted after the
// second.
constexpr std::chrono::seconds kBeatEvery{1};
constexpr std::chrono::seconds kSilentMax{5};
constexpr std::chrono::seconds kHungAfter{30};

// What a decommissioned node knows of the cluster grows old. Clients that find it still are told of the others for so
// long.
constexpr std::chrono::seconds kServeRetired{5};

#ifdef CHRONIK_DEBUG_BUILD
constexpr bool kDebugBuild = true;
#else
constexpr bool kDebugBuild = false;
#endif

template <class T>
T RandomValue() {
  T value;
  CHRONIK_CHECK(::getrandom(&value, sizeof value, 0) == static_cast<ssize_t>(sizeof value)) << "getrandom failed";
  return value;
}

TopicId RandomTopicId() {
  TopicId id;
  do {
    id.bytes = RandomValue<decltype(id.bytes)>();
    id.bytes[6] = static_cast<uint8_t>((id.bytes[6] & 0x0f) | 0x40);  // RFC 9562 version 4
    id.bytes[8] = static_cast<uint8_t>((id.bytes[8] & 0x3f) | 0x80);
  } while (id.ToString().starts_with('-'));  // would read as an option on a command line
  return id;
}

// Requests and reads are blocks of a MiB or more that live for milliseconds. By default glibc gives such memory back to
// the kernel at once, and to have it zeroed and mapped again costs more than all that is done with it.
void KeepFreeHeap(uint64_t bytes) {
  mallopt(M_MMAP_THRESHOLD, static_cast<int>(bytes / 2));
  mallopt(M_TRIM_THRESHOLD, static_cast<int>(bytes));
  mallopt(M_TOP_PAD, 1 << 20);
}

bool HasHttps(const config::Config& config) {
  const config::Entry* const certificate = config.Find("plugins.metrics_exporter.tls_cert_file");
  return certificate != nullptr && certificate->value != config::Value(std::string());
}

metadata::ClusterVersion HighestVersion(const Setup& setup) {
  return std::min(setup.highest_cluster_version.value_or(UINT16_MAX), metadata::kNewestClusterVersion);
}

std::string NewClusterId(const Setup& setup) {
  return metadata::NewClusterId(setup.config.Get<std::string>("cluster.id"), RandomTopicId().ToString());
}

void WarnOfUnusedClusterId(const Setup& setup, const model::Life& life) {
  const std::string chosen = setup.config.Get<std::string>("cluster.id");
  if (!chosen.empty() && !life.cluster_id.empty() && chosen != metadata::ClusterIdForClient(life.cluster_id, ""))
    CHRONIK_LOG(kWarn) << "cluster.id is only for a new cluster, and this one keeps its id, " << life.cluster_id;
}

uint32_t VersionForPlugins(const model::Life& life) { return life.cluster_id.empty() ? 0 : life.cluster_version; }

model::Settings ReadBrokerOptions(const Setup& setup) {
  auto settings = setup.config.Read<model::Settings>();
  setup.config.Fill(settings.groups);
  settings.groups.offsets_follow_topics = !setup.config.IsWritten("groups.offsets_retention");
  setup.config.Fill(settings.transactions);
  setup.config.Fill(settings.balancer);
  settings.clients_have_groups = config::ClientsMayHaveGroups(setup.config);
  settings.shared_settings = config::DigestsOfClusterSettings(setup.config);
  settings.static_configs = config::StaticKafkaConfigs(setup.config);
  for (const auto& [theirs, ours] : config::KafkaNamesOf(setup.schema.options())) {
    if (!ours.empty()) settings.kafka_counterparts[theirs] = ours;
  }
  return settings;
}

server::Limits ServerLimits(const config::Settings& settings, const Resources& resources) {
  server::Limits limits;
  limits.connections_max = resources.connections;
  limits.lobby_bytes_max = resources.lobby_bytes;
  limits.request_bytes_max = settings.broker.socket_request_bytes_max;
  limits.request_weight_max = resources.request_weight;
  limits.total_weight_max = resources.serving_bytes;
  limits.connection_bytes_max = settings.broker.connection_request_bytes_max;
  limits.total_bytes_max = resources.request_bytes;
  limits.evictable_bytes_max = resources.evictable_bytes;
  limits.send_backlog_bytes_max = resources.budget_bytes / 4;
  limits.idle_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(settings.broker.connections_max_idle);
  limits.authentication_timeout =
      std::chrono::ceil<std::chrono::milliseconds>(settings.security.authentication_timeout);
  limits.authentication_bytes_max = settings.security.authentication_max_bytes;
  return limits;
}

void SetMemoryLimits(const Resources& resources, model::Settings& settings) {
  settings.tail_cache_bytes_per_shard = resources.cache_bytes / resources.shards;
  settings.read_bytes_per_shard = resources.read_bytes / resources.shards;
  settings.producer_bytes = resources.producer_bytes;
  settings.fetch_session_bytes = resources.fetch_session_bytes;
  settings.fetch_max_bytes = std::min(settings.fetch_max_bytes, resources.fetch_bytes);
  settings.peer_backlog_bytes = resources.peer_bytes / 2;
  settings.cleaner_memory_bytes = resources.cleaner_bytes;
  settings.max_partitions_per_node = resources.partitions;
  const auto part = [&](int32_t partitions) { return (resources.groups - 1) / static_cast<uint64_t>(partitions) + 1; };
  settings.groups.max_total_bytes = resources.state_bytes;
  settings.groups.max_groups = part(settings.offsets_topic_partitions);
  settings.transactions.max_ids = part(settings.transactions_topic_partitions);
}

}  // namespace

// HOST-4
void Node::Impl::OnPluginFailed(const std::string& kind, const std::string& plugin, const Error& error) {
  const config::PluginKind* const row = setup.schema.FindKind(kind);
  if (row == nullptr) return;  // an instance of a list, which its owner watches
  if (row->exit_code != 0) return Fail(row->exit_code, "plugin " + plugin + ": " + error.message);
  CHRONIK_LOG(kWarn) << "the broker goes on without plugins." << kind << " until it is started again";
}

std::string Node::Impl::FailureOf(const std::string& kind) const {
  const auto found = instances.find(kind);
  const host::PluginInstance* const instance = found != instances.end() ? found->second.load() : nullptr;
  return instance ? instance->failure() : "";
}

void Node::Impl::StartThreads() {
  for (uint32_t i = 0; i < resources.shards; ++i) {
    server::Shard& shard = *shards.emplace_back(std::make_unique<server::Shard>("shard-" + std::to_string(i)));
    shard.Measure(std::make_unique<server::StallMeter>(std::to_string(i), shard, &server::ThreadCpuTime, metrics));
  }
  control = std::make_unique<server::Shard>("control");
  admin_thread = std::make_unique<server::Shard>("admin");
  std::vector<Executor*> beating;
  for (const auto& shard : shards) beating.push_back(shard.get());
  heartbeat = std::make_unique<Heartbeat>(*control, std::move(beating));
  timers.emplace_back() = tasks.Schedule(kBeatEvery, kBeatEvery, [this] { heartbeat->Beat(); });
  constexpr std::chrono::hours kDay{24};
  tasks.Schedule(kDay, kDay, [log = setup.settings.log] { RemoveOldLogs(log); });
  services.clock = control.get();
  services.metrics = &metrics;
  services.tasks = &tasks;
  services.cluster_version = &stored_version;
  services.on_fatal = [this](const std::string& kind, const std::string& plugin, const Error& error) {
    OnPluginFailed(kind, plugin, error);
  };
  metrics.SetHealth([this](int32_t which) { return Health(which); });
}

std::pair<bool, std::string> Node::Impl::Health(int32_t which) const {
  const bool live = which == CHR_HEALTH_LIVE;
  const Phase now = phase.load();
  if (exit_code.load() != 0) return {false, R"({"status":"failed","why":"see the log"})"};
  if (retired.load() && !live) return {false, R"({"status":"decommissioned"})"};
  if (now == Phase::kStopping && !live) return {false, R"({"status":"stopping"})"};
  // A start may keep a shard for long: what it recovers grows with the data.
  if (now != Phase::kStarting && heartbeat->Silence() > (live ? kHungAfter : kSilentMax))
    return {false, R"({"status":"a shard does not answer"})"};
  if (now == Phase::kStarting && !live) return {false, R"({"status":"starting"})"};
  return {true, R"({"status":"ok"})"};
}

Status Node::Impl::StartExporter() {
  CHRONIK_RETURN_IF_ERROR(Create("metrics_exporter", &host::LoadedPlugin::metrics_exporter, exporter));
  if (!exporter) return {};
  CHRONIK_RETURN_IF_ERROR(exporter.Start(metrics.source()));
  exporter_started = true;
  return {};
}

void Node::Impl::FlushExporter() {
  if (exporter.table().flush == nullptr || !exporter->failure().empty()) return;
  const auto flush = [this](chr_done done) { return exporter.table().flush(exporter.self(), done); };
  const Status flushed = exporter->Call("flush", flush, exporter.kStopTimeout);
  if (!flushed.ok()) CHRONIK_LOG(kWarn) << flushed.error();
}

Status Node::Impl::StartStore() {
  std::vector<Executor*> lanes;
  lanes.reserve(shards.size());
  for (const auto& shard : shards) lanes.push_back(shard.get());
  for (size_t i = 0; i < setup.settings.stores.size(); ++i)
    CHRONIK_RETURN_IF_ERROR(
        other_stores.emplace_back(std::make_unique<OtherStore>(setup, i, services, lanes))->Create(CheckLevel()));
  store = std::make_unique<log::LogStore>(std::move(lanes));
  CHRONIK_RETURN_IF_ERROR(Create("log_store", &host::LoadedPlugin::log_store, store_plugin));
  CHRONIK_RETURN_IF_ERROR(store->Attach(store_plugin.table(), store_plugin.self()));
  CHRONIK_RETURN_IF_ERROR(CheckStore(setup.settings, *store));
  // Another store may know how to read the files, so this is not refused.
  const std::string& data_dir = setup.settings.broker.data_dir;
  const std::string writer = StoreThatWrote(data_dir, identity);
  if (!writer.empty() && writer != store_plugin->plugin().id) {
    CHRONIK_LOG(kWarn) << "the data in " << data_dir << " was written by the log store " << writer
                       << ", but plugins.log_store.plugin is " << store_plugin->plugin().id
                       << ", which may not see it. Configure the former store, or use an empty data directory";
  }
  WarnOfUnusedClusterId(setup, identity.life);
  store->SetClusterVersion(identity.life.cluster_version);
  stored_version = VersionForPlugins(identity.life);
  CHRONIK_RETURN_IF_ERROR(data_paths.Add(InstanceOf(setup.settings, setup.settings.log_store).data_dir));
  control->Post([this] { WatchDataDirectory(); });
  CHRONIK_RETURN_IF_ERROR(store_plugin.Start(store->sink()));
  // This goes to the disk with the next change of the identity, which a new directory has when it joins or founds.
  if (store->durable()) identity.log_store = writer.empty() ? store_plugin->plugin().id : writer;
  return {};
}

std::optional<host::CheckLevel> Node::Impl::CheckLevel() const {
  const std::string& level = setup.settings.plugin_checks;
  if (level == "off" || (level == "auto" && !kDebugBuild)) return std::nullopt;
  return level == "report" ? host::CheckLevel::kReport : host::CheckLevel::kFull;
}

Status Node::Impl::SaveIdentity() const {
  ExitIfDisplaced();
  return WriteIdentity(setup.settings.broker.data_dir, identity);
}

Status Node::Impl::MakeBroker() {
  const config::BrokerSettings& b = setup.settings.broker;
  model::Settings settings = ReadBrokerOptions(setup);
  const config::HostPort advertised = b.advertised_listener.value_or(config::HostPort{b.listen.host, port});
  settings.host = advertised.host;
  settings.port = advertised.port;
  settings.highest_cluster_version = HighestVersion(setup);
  const std::filesystem::path data_dir = std::filesystem::absolute(b.data_dir);
  settings.log_dir = data_dir.string();
  settings.disk_space = [data_dir] { return SpaceOf(data_dir); };
  SetMemoryLimits(resources, settings);
  SetClusterSettings(setup.settings, settings);
  SetListeners(settings);
  SetOwnRpcAddress(&settings);
  settings.archive = ArchiveOptionsOf(setup, resources);
  broker::BrokerNode::Environment environment;
  for (const auto& shard : shards) environment.shards.push_back(shard.get());
  environment.control = control.get();
  environment.reports = admin_thread.get();
  environment.store = store.get();
  environment.store_plugin = setup.settings.log_store.plugin;
  settings.shown["log.dirs"] = settings.log_dir;
  for (const auto& other : other_stores)
    settings.shown["log.dirs"] += "," + environment.other_stores.emplace_back(other->options(identity.life)).directory;
  environment.sink = sink.get();
  for (const auto& worker : archive_workers) environment.archive_workers.push_back(worker.get());
  environment.random_id = &RandomTopicId;
  environment.random_seed = [](GroupId) { return RandomValue<uint64_t>() | 1; };
  environment.on_fatal = [this](const Error& error) {
    Fail(error.code == ErrorCode::kConfig ? kExitNeedsOperator : kExitSoftware, error.message);
  };
  environment.on_retired = [this] { Retire(); };
  environment.findings = [this] { return Findings(); };
  environment.metrics = &metrics;
  environment.software = "chronik " + VersionWithCommit();
  environment.life = identity.life;
  if (store->durable()) {
    environment.remember = [this](const model::Life& life) {
      identity.life = life;
      Status written = SaveIdentity();
      if (written.ok()) stored_version = VersionForPlugins(life);
      return written;
    };
  } else {
    environment.life = {RandomValue<uint64_t>() >> 1, std::nullopt, {}, false};  // every start is a new life
  }
  broker = std::make_unique<broker::BrokerNode>(settings, std::move(environment));
  rights = &broker->AddService<RightsGuard>(setup);
  broker->AddService<broker::RetentionKeeper>();
  return {};
}

// Before the broker starts: an operator asks why it takes so long.
Status Node::Impl::StartAdmin() {
  const config::AdminSettings& settings = setup.settings.admin;
  if (!settings.enabled) return {};
  const std::filesystem::path data_dir = std::filesystem::absolute(setup.settings.broker.data_dir);
  auto socket = settings.address.empty() ? admin::ListenOnPath((data_dir / "admin.sock").string())
                                         : admin::ListenOnLoopback(settings.address);
  if (!socket.ok() && socket.error().code != ErrorCode::kNoSpace) return socket.error();
  admin::Routes routes = admin::KernelRoutes(*broker, Facts(), *admin_thread);
  admin::Append(routes, features.routes);
  admin_api = std::make_unique<admin::Api>(std::move(routes), admin::Threads{*admin_thread, *shards.front()},
                                           security->services().audit);
  if (!socket.ok()) {  // only a node that runs can delete a topic to make room
    CHRONIK_LOG(kWarn) << socket.error() << "; the node runs without this socket until its next start";
    return {};
  }
  admin_address = socket->address;
  admin = std::make_unique<admin::Endpoint>(*admin_thread, admin::Limits{},
                                            [api = admin_api.get()](admin::Request request, admin::Respond respond) {
                                              api->Handle(std::move(request), std::move(respond));
                                            });
  admin->Start(*socket);
  return {};
}

// False: a stop was asked for first. A cluster that is down can keep a node waiting for minutes.
Result<bool> Node::Impl::StartBroker() {
  auto started = std::make_shared<std::promise<Status>>();
  auto outcome = started->get_future();
  broker->Start([this, started](Status status) {
    started->set_value(std::move(status));
    Raise(started_event);
  });
  pollfd events[] = {{stop_event, POLLIN, 0}, {started_event, POLLIN, 0}};
  while (::poll(events, std::size(events), -1) < 0 && errno == EINTR) {
  }
  if (events[0].revents != 0) return false;
  CHRONIK_RETURN_IF_ERROR(outcome.get());
  return true;
}

void Node::Impl::Retire() {
  retired.store(true);
  if (store->durable())
    control->Post([this] {
      identity.retired = true;
      const Status remembered = SaveIdentity();
      if (!remembered.ok()) CHRONIK_LOG(kWarn) << remembered.error();
    });
  farewell.store(tasks.Schedule(kServeRetired, Duration(0), [this] { server->Leave(); }));
}

void Node::Impl::Summary() const {
  const config::Settings& s = setup.settings;
  CHRONIK_LOG(kInfo) << "chronikd " << VersionWithCommit() << ", node " << s.broker.node_id << ", " << shards.size()
                     << " shards, process " << ::getpid();
  constexpr int kMiBShift = 20;
  CHRONIK_LOG(kInfo) << "memory budget " << (resources.budget_bytes >> kMiBShift) << " MiB: requests and responses "
                     << (resources.request_bytes >> kMiBShift) << ", cache " << (resources.cache_bytes >> kMiBShift)
                     << ", compaction " << (resources.cleaner_bytes >> kMiBShift) << ", log store "
                     << (resources.log_store_bytes >> kMiBShift) << "; at most " << resources.partitions
                     << " partitions";
  if (resources.connections < s.broker.max_connections)
    CHRONIK_LOG(kWarn) << "this process may open " << ThisMachine().open_files
                       << " files (ulimit -n): " << resources.connections << " clients can be connected, not "
                       << s.broker.max_connections << " (broker.max_connections)";
  for (const auto& [kind, plugin] : setup.plugins) {
    CHRONIK_LOG(kInfo) << "plugin " << kind << ": " << plugin->id << " " << plugin->version << " from "
                       << plugin->path.string();
  }
  CHRONIK_LOG(kInfo) << "data directory " << std::filesystem::absolute(s.broker.data_dir).string();
  if (const std::string where = HttpAddress(); !where.empty())
    CHRONIK_LOG(kInfo) << "HTTP: " << (HasHttps(setup.config) ? "https" : "http") << "://" << where
                       << "/metrics, /livez, /readyz" << (features.pages ? ", and the status page at /" : "");
  if (transport) {
    const auto bound = OnControlThread([this] { return broker->links()->bound_address(); });
    CHRONIK_LOG(kInfo) << "other nodes: " << (bound.ok() ? *bound : bound.error().message);
    const auto announced = config::ParseHostPort(broker->settings().rpc_address);
    if (bound.ok() && bound->starts_with("127.") && announced.ok() && !announced->IsLoopback())
      CHRONIK_LOG(kWarn) << "other nodes are sent to " << announced->ToString() << ", but no other machine can reach "
                         << *bound << "; see /etc/hosts, or set broker.rpc_listen";
  }
  if (admin) CHRONIK_LOG(kInfo) << "admin: " << admin_address;
  const std::vector<config::Listener> all = BoundListeners();
  for (const config::Listener& listener : listeners.Bound())
    CHRONIK_LOG(kInfo) << "listener " << listener.name << ": " << listener.listen.ToString() << ", "
                       << listener.protocol;
  CHRONIK_LOG(kInfo) << "Kafka: " << all.front().listen.ToString();
}

// The watchdog follows /livez, so systemd restarts a process whose shard hangs.
void Node::Impl::NotifyReady() {
  notifier.Send("READY=1\nSTATUS=Serving Kafka clients at " + BoundListeners().front().listen.ToString());
  const std::optional<Duration> interval = notifier.watchdog_interval();
  if (!interval) return;
  timers.emplace_back() = tasks.Schedule(*interval, *interval, [this] {
    if (Health(CHR_HEALTH_LIVE).first) notifier.Send("WATCHDOG=1");
  });
}

Node::Node(Setup setup) : impl_(std::make_unique<Impl>(std::move(setup))) {}
Node::~Node() = default;

Status Node::Start() {
  Impl& n = *impl_;
  const config::BrokerSettings& b = n.setup.settings.broker;
  if (n.setup.restore && ProgramRestorer() == nullptr)
    return Error{ErrorCode::kConfig, "--restore: this program was built without the feature 'archive'"};
  if (HighestVersion(n.setup) < metadata::kOldestClusterVersion) {
    return Error{ErrorCode::kConfig, "--version-compat: the oldest cluster version of this release is " +
                                         std::to_string(metadata::kOldestClusterVersion)};
  }
  MakeWritableIfRestored(b.data_dir, "identity.json");
  auto identity = ReadOrMakeIdentity(b.data_dir, b.node_id, RandomValue<uint64_t>() >> 1);
  if (!identity.ok()) return identity.error();
  CHRONIK_RETURN_IF_ERROR(metadata::CheckSupported(identity->life.cluster_version, HighestVersion(n.setup)));
  if (identity->life.stamps.exposed_by != NodeId(0)) return controller::WhyRefused(identity->life.stamps);
  CHRONIK_RETURN_IF_ERROR(MigrateIdentity(b.data_dir, b.migrate, *identity));
  n.identity = *identity;
  CHRONIK_RETURN_IF_ERROR(n.data_paths.Add(b.data_dir));
  KeepFreeHeap(n.resources.free_heap_bytes / n.resources.shards);
  n.StartThreads();
  CHRONIK_RETURN_IF_ERROR(n.StartExporter());
  CHRONIK_RETURN_IF_ERROR(n.StartSecurity());
  n.notifier.Send("STATUS=Recovering the logs");
  CHRONIK_RETURN_IF_ERROR(n.StartStore());
  CHRONIK_RETURN_IF_ERROR(n.StartSink());
  if (n.setup.restore) CHRONIK_RETURN_IF_ERROR(n.Restore(NewClusterId(n.setup), HighestVersion(n.setup)));
  // The port is taken before the broker starts, as it may be part of what is advertised; clients are accepted after it.
  std::vector<server::Shard*> shards;
  std::vector<Executor*> executors;
  for (const auto& shard : n.shards) {
    shards.push_back(shard.get());
    executors.push_back(shard.get());
  }
  n.server = std::make_unique<server::Server>(shards, n.metrics, ServerLimits(n.setup.settings, n.resources));
  CHRONIK_RETURN_IF_ERROR(n.Listen());
  CHRONIK_RETURN_IF_ERROR(n.StartDiscovery());
  CHRONIK_RETURN_IF_ERROR(n.MakeBroker());
  CHRONIK_RETURN_IF_ERROR(AddFeatures({n.setup, n.resources, n.services, n.runner, *n.broker, n.Facts(), n.features}));
  // The identity belongs to the control thread once the transport runs, because a peer's message may change it.
  const std::string first_user_file = FirstUserFile(n.setup.config, n.identity.life);
  CHRONIK_RETURN_IF_ERROR(n.OnControlThread([&n] { return n.StartTransport(); }));
  n.Announce();
  n.FollowDiscovery();
  n.WatchDependencies();
  n.PublishStatus();
  CHRONIK_RETURN_IF_ERROR(n.StartAdmin());
  n.notifier.Send(n.transport ? "STATUS=Waiting for the cluster" : "STATUS=Opening the partitions");
  const auto serves = n.StartBroker();
  if (!serves.ok()) return serves.error();
  if (!*serves) return {};
  CHRONIK_RETURN_IF_ERROR(n.rights->AwaitStart());
  CHRONIK_RETURN_IF_ERROR(CreateFirstUser(first_user_file, *n.broker, *n.shards.front(), n.stop_event));
  CHRONIK_RETURN_IF_ERROR(CreateInitialTopics(n.setup.config, *n.broker, *n.shards.front(), n.stop_event));
  n.api = std::make_unique<api::Services>(n.broker->on_each_shard(), executors, &RandomValue<uint32_t>,
                                          n.ClientServices(), n.features.rows);
  n.dispatcher = std::make_unique<server::ApiDispatcher>(*n.api, n.metrics);
  n.server->Accept(*n.dispatcher);
  if (n.setup.apply) CHRONIK_RETURN_IF_ERROR(ApplyFile(*n.setup.apply, n.BoundListeners(), n.admin_address));
  n.Summary();  // before /readyz answers 200, since a script may then read the addresses from the log
  n.phase.store(Impl::Phase::kServing);
  n.NotifyReady();
  return {};
}

int Node::WaitForStop() {
  uint64_t ignored = 0;
  while (::read(impl_->stop_event, &ignored, sizeof ignored) < 0 && errno == EINTR) {
  }
  return exit_code();
}

int Node::exit_code() const { return impl_->exit_code.load(); }

bool Node::stop_is_unfinished() const { return impl_->stop_is_unfinished; }

std::string Node::address() const {
  if (impl_->phase != Impl::Phase::kServing) return "";
  return config::HostPort{impl_->broker->settings().host, impl_->broker->settings().port}.ToString();
}

void Node::RequestStop() { Impl::Raise(impl_->stop_event); }

bool Node::Stop() {
  Impl& n = *impl_;
  const bool is_orderly = n.phase.exchange(Impl::Phase::kStopping) == Impl::Phase::kServing && n.exit_code == 0;
  n.tasks.Cancel(n.dependency_timer);
  if (n.broker) n.control->Post([&n] { n.ExitIfDisplaced(); });
  n.notifier.Send("STOPPING=1\nSTATUS=Handing over and closing the logs");
  const auto deadline = std::chrono::duration_cast<std::chrono::milliseconds>(n.setup.settings.broker.shutdown_timeout);
  if (is_orderly) std::ignore = n.AwaitStopDuty(broker::StopDuty::Step::kBeforeHandOver);
  if (n.HandOver() && n.server) n.server->AwaitQuiet(kQuietBeforeStop, kLongestFarewell);
  if (n.server) n.server->Stop(deadline);
  n.stop_is_unfinished = !n.FinishStopDuty(is_orderly);
  if (n.security) n.security->StopChecks();
  n.authenticator.Stop();
  n.WithdrawStatus();
  if (n.admin) n.admin->Stop();
  if (n.discovery) n.StopDiscovery();
  if (n.broker) {
    std::promise<void> stopped;
    n.broker->Stop([&stopped] { stopped.set_value(); });
    auto future = stopped.get_future();
    // A poisoned store may never complete what is in flight.
    if (future.wait_for(deadline) != std::future_status::ready) {
      CHRONIK_LOG(kWarn) << "partitions did not close in time";
      ::_exit(n.exit_code.load() != 0 ? n.exit_code.load() : kExitSoftware);
    }
  }
  if (n.transport) n.broker->links()->Detach();
  n.transport.Stop();
  n.features.plugins.clear();
  n.sink_plugin.Stop(kSinkStop);
  for (const auto& worker : n.archive_workers) worker->Stop();
  for (const auto& other : n.other_stores) other->BeginStop();
  const auto stores_deadline = std::chrono::steady_clock::now() + n.store_plugin.kStopTimeout;
  n.store_plugin.Stop();
  bool stores_stopped = true;
  for (const auto& other : n.other_stores) stores_stopped = other->AwaitStop(stores_deadline) && stores_stopped;
  if (n.exporter_started) n.FlushExporter();
  n.exporter.Stop();
  for (const auto& shard : n.shards) shard->Stop();
  n.authorizer.Stop();  // requests ask it until the shards end
  if (n.control) n.control->Stop();
  if (n.admin_thread) n.admin_thread->Stop();  // last: others answer to it
  if (n.security) n.security->StopAudit();
  n.tasks.Cancel(n.farewell.load());  // nobody retires this node any more
  for (const auto& [kind, instance] : n.instances) {
    const host::PluginInstance* const plugin = instance;
    if (plugin != nullptr && plugin->abandoned()) return false;
  }
  if (!stores_stopped) return false;
  n.server.reset();
  n.discovery.Destroy();
  n.transport.Destroy();
  n.broker.reset();
  n.sink_plugin.Destroy();
  n.store_plugin.Destroy();
  for (const auto& other : n.other_stores) other->Destroy();
  n.authenticator.Destroy();
  n.authorizer.Destroy();
  n.exporter.Destroy();
  return true;
}

}  // namespace chronik::main
