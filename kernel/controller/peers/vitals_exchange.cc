// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/vitals_exchange.h"

#include <algorithm>
#include <format>
#include <string>
#include <utility>

#include "kernel/base/mutation.h"
#include "kernel/cluster/rpc.h"
#include "kernel/health/conditions.h"

namespace chronik::controller {
namespace {

std::string InMilliseconds(Duration time) {
  return std::format("{} ms", std::chrono::ceil<std::chrono::milliseconds>(time).count());
}

}  // namespace

VitalsExchange::VitalsExchange(Context& context, StoreMonitor& monitor, replica::PeerWindows& windows)
    : context_(context), monitor_(monitor), windows_(windows), disks_(context.stores.members().size()) {
  cluster::Subscribe<model::Vitals>(context.calls, cluster::Topic::kVitals,
                                    [this](NodeId from, model::Vitals vitals) { OnVitals(from, std::move(vitals)); });
}

void VitalsExchange::Tick() {
  if (!context_.settings.clustered()) return;
  const Instant now = context_.executor.Now();
  if (context_.serving()) {
    peers_.ForgetIf([this](NodeId peer) { return context_.state().image->FindBroker(peer) == nullptr; });
    JudgeDisks(now);
    JudgeMetadata(now);
  }
  AgreeOnClock();
  clock_differs_.Observe(peers_.MostClocksDiffer(context_.executor.WallNow(), now, partition::AgreedClock::kTolerance),
                         now);
  const model::Vitals own = Own();
  for (const NodeId peer : context_.state().connected) Send(peer, own);
}

void VitalsExchange::OnPeer(NodeId peer, bool up) { up ? Send(peer, Own()) : peers_.OnDisconnected(peer); }

void VitalsExchange::Send(NodeId to, const model::Vitals& vitals) {
  context_.calls.Notify(to, cluster::Topic::kVitals, cluster::Encode(vitals));
}

void VitalsExchange::OnVitals(NodeId from, model::Vitals vitals) {
  peers_.Note(from, std::move(vitals), context_.executor.Now());
  windows_.SetWriteTime(from, peers_.LowestWriteTime(from));
  AgreeOnClock();
}

void VitalsExchange::AgreeOnClock() {
  const Instant now = context_.executor.Now();
  const bool alone = peers_.empty() || CHRONIK_MUTANT(own_clock_decides);
  const auto median = alone ? std::nullopt : std::optional(peers_.MedianClock(context_.executor.WallNow(), now));
  for (const auto& shard : context_.shards) shard->agreed_clock.SetMedian(median, now);
}

model::Vitals VitalsExchange::Own() const {
  model::Vitals own{context_.executor.WallNow(), context_.state().image->version()};
  for (const stores::StoreSet::Member& member : context_.stores.members()) {
    if (!member.store || member.state != model::StoreState::kOnline) continue;
    const std::optional<Duration> time = disks_[member.store->index()].write_time;
    if (!time) continue;
    Duration& of_class = own.write_times.try_emplace(member.store->options().storage_class, *time).first->second;
    of_class = std::min(of_class, *time);
  }
  return own;
}

void VitalsExchange::JudgeDisks(Instant now) {
  disks_.resize(context_.stores.members().size());
  for (const stores::StoreSet::Member& member : context_.stores.members()) {
    const std::optional<Duration> time = member.store ? monitor_.TakeWriteTime(member) : std::nullopt;
    if (!time) continue;
    Disk& disk = disks_[member.store->index()];
    disk.write_time = time;
    disk.watch.Observe(*time, peers_.WriteTimes(member.store->options().storage_class), now);
  }
}

void VitalsExchange::JudgeMetadata(Instant now) {
  const uint64_t version = context_.state().image->version();
  const bool advanced = std::exchange(metadata_version_, version) != version;
  metadata_stands_still_.Observe(!advanced && version < peers_.NewestMetadataVersion(), now);
}

bool VitalsExchange::IsOnSlowDisk(GroupId group) const {
  for (const stores::StoreSet::Member& member : context_.stores.members()) {
    if (member.store && member.replicas.contains(group)) return disks_[member.store->index()].watch.slow();
  }
  return disks_[stores::kDefaultStore].watch.slow();
}

std::vector<model::Finding> VitalsExchange::findings() const {
  std::vector<model::Finding> all;
  for (const stores::StoreSet::Member& member : context_.stores.members()) {
    if (!member.store || member.state != model::StoreState::kOnline) continue;
    const health::DiskWatch& watch = disks_[member.store->index()].watch;
    if (!watch.slow()) continue;
    all.push_back(
        health::Found("slow_disk", std::format("a write to store '{}' took {}, and {} on the other nodes", member.name,
                                               InMilliseconds(watch.own_time()), InMilliseconds(watch.peers_time()))));
  }
  if (clock_differs_.holds())
    all.push_back(health::Found("clock_skew", "its clock is more than 30 seconds from those of most other nodes"));
  if (metadata_stands_still_.holds()) {
    all.push_back(health::Found(
        "stale_metadata",
        std::format("its metadata stays at version {}, and other nodes have a later one", metadata_version_)));
  }
  return all;
}

}  // namespace chronik::controller
