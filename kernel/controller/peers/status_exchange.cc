// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/status_exchange.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <iterator>
#include "kernel/base/activity.h"
#include "kernel/base/crc32c.h"
#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/base/printable.h"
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

bool HasFault(const model::NodeStatus& status, model::ReplicaFault kind) {
  return std::ranges::any_of(status.faults, [kind](const auto& fault) { return fault.second == kind; });
}

}  // namespace

StatusExchange::StatusExchange(Context& context, const partition::PartitionManagers& managers, StoreMonitor& monitor,
                               replica::PeerWindows& windows)
    : context_(context),
      managers_(managers),
      monitor_(monitor),
      vitals_(context, monitor, windows),
      heartbeat_timer_(context.executor),
      inspect_timer_(context.executor) {
  std::string settings;
  for (const auto& [key, digest] : context.settings.shared_settings) settings += key + std::to_string(digest);
  own_.evidence = {{}, Crc32c(AsBytes(settings))};
  cluster::Subscribe<model::NodeStatus>(context.calls, cluster::Topic::kStatus,
                                        [this](NodeId from, model::NodeStatus status) {
                                          received_[from] = {std::move(status), context_.executor.Now()};
                                        });
  context.calls.Handle(cluster::Topic::kStatusWanted, [this](NodeId from, ByteView) { SendTo(from); });
}

void StatusExchange::Start(ReplicaUpkeep& upkeep) {
  upkeep_ = &upkeep;
  Heartbeat();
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
  Inspect();
}

// A peer need not notice that the link to it was down. It counts as not ready until its status is here again.
void StatusExchange::OnPeer(NodeId peer, bool up) {
  if (!up) received_.erase(peer);
  if (up && !received_.contains(peer)) context_.calls.Notify(peer, cluster::Topic::kStatusWanted, {});
  vitals_.OnPeer(peer, up);
  const std::vector<NodeId> connected = HeardPeers();
  if (std::exchange(own_.connected, connected) != connected) Broadcast();
}

std::vector<NodeId> StatusExchange::HeardPeers() const {
  std::vector<NodeId> peers(context_.state().connected.begin(), context_.state().connected.end());
  std::erase_if(peers, [this](NodeId peer) { return IsSilent(peer) || context_.links.IsRelayed(peer); });
  return peers;
}

// Logs when a finding begins and ends.
void StatusExchange::CollectFindings() {
  std::vector<model::Finding> findings = upkeep_->findings();
  std::ranges::move(vitals_.findings(), std::back_inserter(findings));
  if (hanging_transaction_) findings.push_back(*hanging_transaction_);
  if (context_.environment.findings) std::ranges::move(context_.environment.findings(), std::back_inserter(findings));
  const std::vector<model::Finding> before = std::exchange(own_.evidence->findings, findings);
  for (const model::Finding& finding : findings) {
    if (std::ranges::count(before, finding) == 0)
      CHRONIK_LOG(kWarn) << "health: " << finding.kind << ": " << Printable(finding.message);
  }
  for (const model::Finding& finding : before) {
    if (std::ranges::count(findings, finding.kind, &model::Finding::kind) == 0)
      CHRONIK_LOG(kInfo) << "health: resolved: " << finding.kind;
  }
}

void StatusExchange::Heartbeat() {
  own_.connected = HeardPeers();
  vitals_.Tick();
  CollectFindings();
  monitor_.Tick([this] { CollectFindings(); });
  Broadcast();
  heartbeat_timer_.Start(kStatusInterval, [this] { Heartbeat(); });
}

model::NodeStatus StatusExchange::StatusFor(NodeId peer) const {
  model::NodeStatus status = own_;
  if (context_.archives()) status.archive = context_.archive_monitor.condition();
  const model::NodeStatus* const theirs = StatusOf(peer);
  if (theirs != nullptr && theirs->evidence && theirs->evidence->settings_sum != own_.evidence->settings_sum)
    status.evidence->settings = context_.settings.shared_settings;
  return status;
}

void StatusExchange::SendTo(NodeId peer) {
  if (context_.state().connected.contains(peer))
    context_.calls.Notify(peer, cluster::Topic::kStatus, cluster::Encode(StatusFor(peer)));
}

void StatusExchange::Broadcast() {
  for (const NodeId peer : context_.state().connected) SendTo(peer);
}

void StatusExchange::Inspect() {
  NameActivity("health");
  const auto gather = std::make_shared<Gather<Conditions::value_type>>(
      context_.shards.size(),
      [this, deciding = upkeep_->deciding()](Conditions shards) { OnInspected(std::move(shards), deciding); });
  gather->SetDeadline(context_.executor, kStuckAfter);
  for (const auto& shard : context_.shards) {
    CallOn(shard->executor, context_.executor, gather->Slot(shard->id.value),
           [&manager = *managers_[shard->id.value]](auto answer) { answer(manager.Inspect()); });
  }
}

void StatusExchange::OnInspected(Conditions shards, bool opening) {
  if (handing_over_) return;
  model::NodeStatus status;
  status.connected = own_.connected;
  status.evidence = own_.evidence;
  hanging_transaction_.reset();
  std::set<GroupId> damaged;
  for (auto& shard : shards) {
    status.shard_stuck = status.shard_stuck || !shard;
    opening = opening || !shard || shard->opening;
    if (shard) status.faults.merge(shard->faults);
    if (shard) damaged.merge(shard->damaged);
    if (shard && !hanging_transaction_) hanging_transaction_ = std::move(shard->hanging_transaction);
  }
  upkeep_->OnDamaged(damaged);
  const bool was_unreadable = HasFault(own_, model::ReplicaFault::kUnreadableTier);
  const bool is_unreadable = HasFault(status, model::ReplicaFault::kUnreadableTier);
  if (is_unreadable && !was_unreadable)
    CHRONIK_LOG(kWarn) << "health: unreadable_tier: this node has no snapshot sink, or cannot read its tiered records";
  if (was_unreadable && !is_unreadable) CHRONIK_LOG(kInfo) << "health: resolved: unreadable_tier";
  if (HasFault(status, model::ReplicaFault::kDiskFull)) {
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
  return status != nullptr && status->ready;
}

bool StatusExchange::IsWorking(NodeId node) const {
  return context_.state().IsAlive(node) && IsReady(node) && !IsSilent(node) && !HasHungDisk(node) &&
         !HasStaleMetadata(node) && !StatusOf(node)->shard_stuck;
}

bool StatusExchange::AnyDiskIsFull() const {
  return std::ranges::any_of(context_.AliveNodes(), [this](NodeId node) {
    const model::NodeStatus* const status = StatusOf(node);
    return status != nullptr && HasFault(*status, model::ReplicaFault::kDiskFull);
  });
}

bool StatusExchange::HasFinding(NodeId node, std::string_view kind) const {
  const model::NodeStatus* const status = StatusOf(node);
  return status != nullptr && status->evidence &&
         std::ranges::count(status->evidence->findings, kind, &model::Finding::kind) != 0;
}

std::vector<std::string> StatusExchange::OtherSettingsOf(NodeId node) const {
  const model::NodeStatus* const status = StatusOf(node);
  if (status == nullptr || !status->evidence) return {};
  const model::SettingDigests& own = context_.settings.shared_settings;
  std::vector<std::string> keys;
  for (const auto& [key, digest] : status->evidence->settings) {
    if (own.contains(key) && own.at(key) != digest) keys.push_back(key);
  }
  return keys;
}

bool StatusExchange::AllShare(const std::string& key) const {
  const auto digest_in = [&key](const model::SettingDigests& digests) {
    return digests.contains(key) ? std::optional(digests.at(key)) : std::nullopt;
  };
  return std::ranges::all_of(context_.state().image->Brokers(), [&](const metadata::Broker& member) {
    const model::NodeStatus* const status = StatusOf(member.id);
    if (status == nullptr || !status->evidence) return false;
    // A node sends its digests only once it knows that the sums differ.
    return status->evidence->settings_sum == own_.evidence->settings_sum ||
           digest_in(status->evidence->settings) == digest_in(context_.settings.shared_settings);
  });
}

bool StatusExchange::IsSilent(NodeId node) const {
  const auto found = received_.find(node);
  return found != received_.end() && context_.executor.Now() - found->second.time > kStuckAfter;
}

}  // namespace chronik::controller
