// SPDX-License-Identifier: Apache-2.0
// The snapshot sink of a node, the last uploads to it, and the restore from it.
#include <poll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <format>
#include <future>
#include <iostream>

#include "kernel/main/node_impl.h"
#include "kernel/main/restorer.h"

namespace chronik::main {
namespace {

constexpr uint32_t kShardsPerArchiveWorker = 2;
constexpr std::chrono::seconds kStopDutyGrace{3};  // for the requests that are in flight at the timeout

// Runs `start` on a thread of low priority, which the threads that it creates inherit. On a busy machine the shards
// then come first, and the archive catches up later.
template <class Start>
Status StartInBackground(Start start) {
  constexpr int kNiceness = 10;
  return std::async(
             std::launch::async,
             [&start] {
               const auto self = static_cast<id_t>(::syscall(SYS_gettid));
               static_cast<void>(::setpriority(PRIO_PROCESS, self, ::getpriority(PRIO_PROCESS, self) + kNiceness));
               return start();
             })
      .get();
}

}  // namespace

archive::Options ArchiveOptionsOf(const Setup& setup, const Resources& resources) {
  auto options = setup.config.Read<archive::Options>();
  options.enabled = setup.plugins.contains("snapshot_sink");
  options.check_interval = std::clamp<Duration>(4 * options.max_delay, std::chrono::seconds(10), std::chrono::hours(1));
  options.cache_bytes = resources.archive_bytes;
  return options;
}

Status Node::Impl::StartSink() {
  CHRONIK_RETURN_IF_ERROR(Create("snapshot_sink", &host::LoadedPlugin::snapshot_sink, sink_plugin));
  if (!sink_plugin) return {};
  sink = std::make_unique<sink::PluginSink>(sink_plugin.table(), sink_plugin.self());
  return StartInBackground([this] {
    for (uint32_t i = 0; i < std::max(1U, resources.shards / kShardsPerArchiveWorker); ++i)
      archive_workers.push_back(std::make_unique<server::Shard>(std::format("archive-{}", i)));
    return sink_plugin.Start();
  });
}

// Both steps together take less than broker.shutdown_timeout, from which supervisors derive their own limits.
Status Node::Impl::AwaitStopDuty(broker::StopDuty::Step step) {
  auto* const duty = broker->FindService<broker::StopDuty>();
  if (duty == nullptr || !sink) return {};
  const bool is_last = step == broker::StopDuty::Step::kAfterClients;
  const Duration timeout = setup.settings.broker.shutdown_timeout / (is_last ? 2 : 6);
  const auto finished = std::make_shared<std::promise<Status>>();
  std::future<Status> outcome = finished->get_future();
  shards.front()->Post(
      [=] { duty->Finish(step, timeout, [finished](const Status& status) { finished->set_value(status); }); });
  const bool answered = outcome.wait_for(timeout + kStopDutyGrace) == std::future_status::ready;
  Status status = answered ? outcome.get()
                           : Error{ErrorCode::kTimedOut, "the archive may not be complete: a shard does not answer"};
  if (!status.ok() && is_last) CHRONIK_LOG(kError) << status.error().message;
  return status;
}

// A node that has not served cannot upload, so it repeats what its last orderly stop has found. A file remembers that.
bool Node::Impl::FinishStopDuty(bool is_orderly) {
  if (!broker) return true;
  const auto note = std::filesystem::path(setup.settings.broker.data_dir) / "unarchived";
  std::error_code ignored;
  if (!is_orderly) {
    if (!sink || !std::filesystem::exists(note, ignored)) return true;
    CHRONIK_LOG(kError) << "the archive was not complete at the last stop, and this node has not served since. Keep "
                           "its data, start a majority of the nodes, and run `chronikctl archive flush --wait`";
    return false;
  }
  const Status finished = AwaitStopDuty(broker::StopDuty::Step::kAfterClients);
  finished.ok() ? void(std::filesystem::remove(note, ignored)) : void(WriteDurably(note, finished.error().message));
  return finished.ok();
}

// Logs without a metadata group, in a directory that has never joined a cluster, are those of an interrupted restore.
Status Node::Impl::PrepareRestore() {
  if (!store->durable()) return Error{ErrorCode::kConfig, "--restore needs a log store that keeps its data"};
  const auto groups = store->ListGroups();
  if (!groups.ok()) return groups.error();
  if (identity.life.established || std::ranges::count(*groups, kMetaGroup) > 0) {
    return Error{ErrorCode::kConfig, "--restore needs an empty data directory, and " + setup.settings.broker.data_dir +
                                         " belongs to a cluster; to serve that one, start without --restore"};
  }
  for (const GroupId group : *groups) CHRONIK_RETURN_IF_ERROR(store->DestroyGroup(group));
  return {};
}

// Leaves the directory as that of a node which has founded the cluster `cluster_id` alone.
Status Node::Impl::Restore(const std::string& cluster_id, metadata::ClusterVersion highest_version) {
  CHRONIK_RETURN_IF_ERROR(PrepareRestore());
  notifier.Send("STATUS=Restoring from the archive");
  const auto stop_requested = [this] {
    pollfd stop{stop_event, POLLIN, 0};
    return ::poll(&stop, 1, 0) > 0;
  };
  const Result<metadata::ClusterVersion> version =
      ProgramRestorer()({setup, *sink, *store, *shards.front(), cluster_id, highest_version, stop_requested});
  if (!version.ok()) return version.error();
  identity.life = {.incarnation = identity.life.incarnation,
                   .generation = 0,
                   .founders = {setup.settings.broker.node_id},
                   .established = true,
                   .cluster_id = cluster_id,
                   .cluster_version = std::max(*version, metadata::kOldestClusterVersion)};
  CHRONIK_RETURN_IF_ERROR(WriteIdentity(setup.settings.broker.data_dir, identity));
  std::cout << "restored; every partition has one replica, on this node\n"
            << (*version >= metadata::kArchiveLeaseVersion
                    ? "the balancer adds the others when nodes have joined"
                    : "`chronikctl topic add-replicas` adds the others when nodes have joined")
            << std::endl;
  return {};
}

}  // namespace chronik::main
