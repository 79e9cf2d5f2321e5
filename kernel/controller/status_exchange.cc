// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/status_exchange.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kStatusInterval{1};
constexpr std::chrono::milliseconds kInspectIntervalAtStart{25};
constexpr std::chrono::seconds kStuckAfter{5};

// An inspection visits every replica, so a node with many takes longer pauses.
Duration InspectInterval(const metadata::MetadataImage& image) {
  constexpr size_t kReplicasPerInterval = 3000;
  const size_t replicas = 3 * image.partition_count() / std::max<size_t>(image.broker_count(), 3);
  return kStatusInterval * static_cast<int>(std::clamp<size_t>(replicas / kReplicasPerInterval, 1, 4));
}

bool HasFullDisk(const model::NodeStatus& status) {
  return std::ranges::any_of(status.faults,
                             [](const auto& fault) { return fault.second == model::ReplicaFault::kDiskFull; });
}

}  // namespace

StatusExchange::StatusExchange(Context& context, const ClusterGuard& guard,
                               const partition::PartitionManagers& managers)
    : context_(context),
      guard_(guard),
      managers_(managers),
      heartbeat_timer_(context.executor),
      inspect_timer_(context.executor) {
  cluster::Subscribe<model::NodeStatus>(context.calls, cluster::Topic::kStatus,
                                        [this](NodeId from, model::NodeStatus status) {
                                          received_[from] = {std::move(status), context_.executor.Now()};
                                        });
}

void StatusExchange::Start() {
  if (context_.settings.clustered()) Heartbeat();
}

void StatusExchange::Stop() {
  heartbeat_timer_.Cancel();
  inspect_timer_.Cancel();
  OnHandOver();
}

void StatusExchange::OnHandOver() {
  handing_over_ = true;
  if (std::exchange(own_.ready, false)) Broadcast();
}

void StatusExchange::OnServing() {
  if (!context_.settings.clustered()) own_.ready = true;
  if (context_.settings.clustered() || context_.environment.sink != nullptr) Inspect();
}

void StatusExchange::OnPeer(NodeId peer, bool up) {
  if (!up) received_.erase(peer);
  const std::vector<NodeId> connected(context_.state().connected.begin(), context_.state().connected.end());
  if (std::exchange(own_.connected, connected) != connected) Broadcast();
}

void StatusExchange::Heartbeat() {
  Broadcast();
  heartbeat_timer_.Start(kStatusInterval, [this] { Heartbeat(); });
}

void StatusExchange::Broadcast() {
  model::NodeStatus status = own_;
  if (context_.archives()) status.archive = context_.archive_monitor.condition();
  const Bytes notice = cluster::Encode(status);
  for (const NodeId peer : context_.state().connected) {
    if (guard_.RevisionOf(peer) > 0) context_.calls.Notify(peer, cluster::Topic::kStatus, notice);
  }
}

void StatusExchange::Inspect() {
  const auto gather = std::make_shared<Gather<Conditions::value_type>>(
      context_.shards.size(), [this](Conditions shards) { OnInspected(std::move(shards)); });
  gather->SetDeadline(context_.executor, kStuckAfter);
  for (const auto& shard : context_.shards) {
    CallOn(shard->executor, context_.executor, gather->Slot(shard->id.value),
           [&manager = *managers_[shard->id.value]](auto answer) { answer(manager.Inspect()); });
  }
}

void StatusExchange::OnInspected(Conditions shards) {
  if (handing_over_) return;
  model::NodeStatus status;
  status.connected = own_.connected;
  bool opening = false;
  for (auto& shard : shards) {
    status.shard_stuck = status.shard_stuck || !shard;
    opening = opening || !shard || shard->opening;
    if (shard) status.faults.merge(shard->faults);
  }
  if (HasFullDisk(status)) {
    for (const auto& shard : context_.shards)
      shard->executor.Post([&manager = *managers_[shard->id.value]] { manager.MakeRoom(); });
  }
  // Replicas that are assigned later do not count: they are not in any ISR until they are open.
  status.ready = own_.ready || !opening;
  if (std::exchange(own_, status) != status) Broadcast();
  inspect_timer_.Start(own_.ready ? InspectInterval(*context_.state().image) : kInspectIntervalAtStart,
                       [this] { Inspect(); });
}

const model::NodeStatus* StatusExchange::StatusOf(NodeId node) const {
  if (node == context_.self()) return &own_;
  const auto found = received_.find(node);
  return found != received_.end() && context_.state().IsAlive(node) ? &found->second.status : nullptr;
}

bool StatusExchange::IsReady(NodeId node) const {
  const model::NodeStatus* const status = StatusOf(node);
  return status != nullptr ? status->ready : guard_.RevisionOf(node) == 0;
}

bool StatusExchange::IsWorking(NodeId node) const {
  const model::NodeStatus* const status = StatusOf(node);
  return context_.state().IsAlive(node) && IsReady(node) && !IsSilent(node) &&
         (status == nullptr || !status->shard_stuck);
}

bool StatusExchange::AnyDiskIsFull() const {
  return std::ranges::any_of(context_.AliveNodes(), [this](NodeId node) {
    const model::NodeStatus* const status = StatusOf(node);
    return status != nullptr && HasFullDisk(*status);
  });
}

bool StatusExchange::IsSilent(NodeId node) const {
  const auto found = received_.find(node);
  return found != received_.end() && context_.executor.Now() - found->second.time > kStuckAfter;
}

}  // namespace chronik::controller
