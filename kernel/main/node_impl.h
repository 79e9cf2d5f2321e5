// SPDX-License-Identifier: Apache-2.0
// What a running node consists of, in the order in which it is made; shared by the two files of Node.
#pragma once

#include <sys/eventfd.h>
#include <sysexits.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <mutex>
#include "kernel/admin/api.h"
#include "kernel/admin/endpoint.h"
#include "kernel/admin/render.h"
#include "kernel/api/services.h"
#include "kernel/archive/sink/plugin_sink.h"
#include "kernel/base/log.h"
#include "kernel/broker/broker_node.h"
#include "kernel/broker/stop_duty.h"
#include "kernel/cluster/discovery.h"
#include "kernel/host/contract_authenticator.h"
#include "kernel/host/contract_authorizer.h"
#include "kernel/host/contract_discovery.h"
#include "kernel/host/contract_log_store.h"
#include "kernel/host/contract_metrics_exporter.h"
#include "kernel/host/contract_snapshot_sink.h"
#include "kernel/host/contract_transport.h"
#include "kernel/host/metrics.h"
#include "kernel/host/plugin_slot.h"
#include "kernel/host/tasks.h"
#include "kernel/log/log_store.h"
#include "kernel/main/client_security.h"
#include "kernel/main/credential_files.h"
#include "kernel/main/feature_host.h"
#include "kernel/main/heartbeat.h"
#include "kernel/main/identity.h"
#include "kernel/main/named_listeners.h"
#include "kernel/main/node.h"
#include "kernel/main/other_store.h"
#include "kernel/main/path_guard.h"
#include "kernel/main/plugin_runner.h"
#include "kernel/main/resources.h"
#include "kernel/main/rights_guard.h"
#include "kernel/main/service_notifier.h"
#include "kernel/server/api_dispatcher.h"
#include "kernel/server/server.h"
#include "kernel/server/shard.h"

namespace chronik::main {

// node_cluster.cc: who is in the cluster, and the pace of Raft; node_discovery.cc: where the nodes are.
void SetClusterSettings(const config::Settings& from, model::Settings& to);
// node_archive.cc
archive::Options ArchiveOptionsOf(const Setup& setup, const Resources& resources);

struct Node::Impl {
  explicit Impl(Setup s) : setup(std::move(s)) {
    stop_event = ::eventfd(0, EFD_CLOEXEC);
    started_event = ::eventfd(0, EFD_CLOEXEC);
    CHRONIK_CHECK(stop_event >= 0 && started_event >= 0) << "eventfd failed";
    for (const config::PluginKind& kind : setup.schema.kinds()) instances[kind.name] = nullptr;
  }
  ~Impl() {
    for (const uint64_t timer : timers) tasks.Cancel(timer);
    tasks.Cancel(dependency_timer);
    ::close(stop_event);
    ::close(started_event);
  }

  Setup setup;
  const Resources resources = PlanResources(setup.settings.broker, ThisMachine(), 1 + setup.settings.stores.size());
  int stop_event = -1;
  int started_event = -1;  // the broker has called back
  std::atomic<int> exit_code{0};
  bool stop_is_unfinished = false;  // a StopDuty has failed
  enum class Phase { kStarting, kServing, kStopping };
  std::atomic<Phase> phase{Phase::kStarting};
  std::atomic<bool> retired{false};   // decommissioned
  std::atomic<uint64_t> farewell{0};  // the timer that ends service then

  const ServiceNotifier notifier;
  std::vector<uint64_t> timers;  // of the heartbeat, the certificates and systemd's watchdog
  PathGuard data_paths;          // once the store runs: the control thread's
  host::MetricsRegistry metrics;
  host::TaskPool tasks{BlockingThreads(resources.shards)};
  std::atomic<uint32_t> stored_version{0};  // for plugins
  host::HostServices services;
  const PluginRunner runner{setup, services, CheckLevel()};
  std::vector<std::unique_ptr<server::Shard>> shards;
  std::unique_ptr<server::Shard> control;  // may block
  std::unique_ptr<Heartbeat> heartbeat;    // of the shards
  // The slots come before their users, which may hold buffers that a contract layer has lent. Stop empties them.
  host::PluginSlot<chr_metrics_exporter, host::ContractMetricsExporter> exporter;
  host::PluginSlot<chr_transport, host::ContractTransport> transport;
  host::PluginSlot<chr_discovery, host::ContractDiscovery> discovery;
  host::PluginSlot<chr_log_store, host::ContractLogStore> store_plugin;
  host::PluginSlot<chr_snapshot_sink, host::ContractSnapshotSink> sink_plugin;
  host::PluginSlot<chr_authenticator, host::ContractAuthenticator> authenticator;
  host::PluginSlot<chr_authorizer, host::ContractAuthorizer> authorizer;
  std::map<std::string, std::atomic<const host::PluginInstance*>> instances;  // of the slots; the keys never change
  bool exporter_started = false;
  cluster::Discovery discovered;
  std::vector<uint64_t> discovery_timers;
  std::unique_ptr<log::LogStore> store;
  std::vector<std::unique_ptr<OtherStore>> other_stores;
  std::unique_ptr<sink::PluginSink> sink;
  std::vector<std::unique_ptr<server::Shard>> archive_workers;
  FeatureParts features;
  std::unique_ptr<ClientSecurity> security;
  NamedListeners listeners;
  uint64_t dependency_timer = 0;
  std::mutex findings_mutex;
  std::pair<Instant, std::vector<model::Finding>> findings;  // of the latest CheckDependencies
  std::unique_ptr<broker::BrokerNode> broker;
  RightsGuard* rights = nullptr;  // a service of the broker
  std::unique_ptr<api::Services> api;
  std::unique_ptr<server::ApiDispatcher> dispatcher;
  std::unique_ptr<server::Server> server;
  std::unique_ptr<server::Shard> admin_thread;
  std::unique_ptr<admin::Api> admin_api;
  std::unique_ptr<admin::Endpoint> admin;
  std::string admin_address;
  uint16_t port = 0;  // of broker.listen
  Identity identity;  // once the transport runs: the control thread's

  void Fail(int code, const std::string& why) {
    int expected = 0;
    if (!exit_code.compare_exchange_strong(expected, code)) return;
    CHRONIK_LOG(kError) << why << "; the broker stops with exit code " << code;
    Raise(stop_event);
  }
  static void Raise(int event) {
    const uint64_t one = 1;
    (void)!::write(event, &one, sizeof one);
  }

  // A plugin says that its instance is poisoned. Any thread.
  void OnPluginFailed(const std::string& kind, const std::string& plugin, const Error& error);
  std::string FailureOf(const std::string& kind) const;
  // Whether all is well, and a JSON object that says why not. Any thread.
  std::pair<bool, std::string> Health(int32_t which) const;

  void StartThreads();
  Status StartExporter();
  void FlushExporter();
  Status StartStore();
  Status StartSink();
  Status Restore(const std::string& cluster_id, metadata::ClusterVersion highest_version);
  Status PrepareRestore();
  Status StartSecurity();
  api::SecurityServices ClientServices() const;
  Status Listen();
  std::vector<config::Listener> BoundListeners() const;
  void SetListeners(model::Settings& settings) const;
  Status SaveIdentity() const;
  Status MakeBroker();
  Status StartDiscovery();
  void SetOwnRpcAddress(model::Settings* settings);
  void Announce();
  void FollowDiscovery();
  void StopDiscovery();
  Status StartTransport();
  admin::ProgramFacts Facts() const;
  std::string HttpAddress() const;
  void WatchDataDirectory();
  void ExitIfDisplaced() const;
  void WatchDependencies();
  void CheckDependencies(CredentialFiles& files);
  std::vector<model::Finding> Findings();
  void PublishStatus();
  void WithdrawStatus();
  Status StartAdmin();
  Result<bool> StartBroker();
  void Retire();
  Status AwaitStopDuty(broker::StopDuty::Step step);
  bool FinishStopDuty(bool is_orderly);
  bool HandOver();
  void Summary() const;
  void NotifyReady();

  // Runs `call` on the control thread and waits for its result. The broker makes its [control] calls of the transport
  // there from the first hello on, and such calls must not overlap (GEN-7).
  template <class Call>
  auto OnControlThread(Call call) const {
    auto task = std::make_shared<std::packaged_task<decltype(call())()>>(std::move(call));
    auto result = task->get_future();
    control->Post([task] { (*task)(); });
    return result.get();
  }

  std::optional<host::CheckLevel> CheckLevel() const;
  // Leaves the slot empty if no plugin of that kind is configured.
  template <class Table, class Layer>
  Status Create(const std::string& name, Result<Table> (host::LoadedPlugin::*table)() const,
                host::PluginSlot<Table, Layer>& slot) {
    CHRONIK_RETURN_IF_ERROR(runner.Create(name, table, slot));
    instances.at(name) = slot.get();
    return {};
  }
};

}  // namespace chronik::main
