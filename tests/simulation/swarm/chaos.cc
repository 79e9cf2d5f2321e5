// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/chaos.h"

#include <string>
#include <utility>

#include "tests/simulation/swarm/operations.h"

namespace chronik::sim::swarm {
namespace {

constexpr auto kFaultsOfFeatures = std::to_array<std::pair<Feature, Fault>>({
    {Feature::kCrashes, Fault::kPowerLoss},    {Feature::kCrashes, Fault::kPowerLossOfAll},
    {Feature::kCrashes, Fault::kProcessKill},  {Feature::kCrashes, Fault::kPause},
    {Feature::kCrashes, Fault::kSyncError},    {Feature::kNetwork, Fault::kPartition},
    {Feature::kNetwork, Fault::kOneWay},       {Feature::kNetwork, Fault::kIsolation},
    {Feature::kNetwork, Fault::kClog},         {Feature::kNetwork, Fault::kSlowLink},
    {Feature::kNetwork, Fault::kLoss},         {Feature::kNetwork, Fault::kRepetition},
    {Feature::kClocks, Fault::kWallClockJump}, {Feature::kClocks, Fault::kClockRate},
    {Feature::kHungDisk, Fault::kDiskStall},   {Feature::kHungDisk, Fault::kDiskSlow},
    {Feature::kMoves, Fault::kTransfer},       {Feature::kDecommission, Fault::kMembership},
    {Feature::kReplaceDisk, Fault::kDiskLoss}, {Feature::kOldCopy, Fault::kOldCopy},
    {Feature::kVersions, Fault::kUpgrade},
});

uint64_t EnabledFaults(World& world) {
  uint64_t faults = 0;
  for (const auto& [feature, fault] : kFaultsOfFeatures) {
    if (world.Has(feature)) faults |= uint64_t{1} << static_cast<size_t>(fault);
  }
  // Some runs stay at the older cluster version, whose protections have to work too.
  if (world.random().OneIn(3)) faults &= ~(uint64_t{1} << static_cast<size_t>(Fault::kUpgrade));
  return faults;
}

}  // namespace

Chaos::Chaos(World& world, Traffic& traffic)
    : world_(world),
      traffic_(traffic),
      faults_(world.cluster, oracle_, world.upgrade, copies_, EnabledFaults(world), true) {
  world.cluster.OnNeedsOperator([this](size_t slot, const Error& why) {
    why.message.find("old copy") != std::string::npos ? copies_.OnExposed(slot) : world_.upgrade.OnRefused(slot);
  });
}

void Chaos::Run(Duration duration) {
  Watch();
  traffic_.Start();
  traffic_.Repeat(400ms, [this] { Operate(world_); });
  if (world_.Has(Feature::kStores)) traffic_.Repeat(500ms, [this] { MoveBetweenStores(world_); });
  faults_.Start(world_.random().Between(100ms, 400ms));
  if (world_.datacenters && world_.Has(Feature::kNetwork)) world_.datacenters->StartFaults();
  StartDiskFaults();
  StartSinkFaults();
  world_.client.Sleep(duration);
  Heal();
  for (const auto& [feature, fault] : kFaultsOfFeatures) {
    if (counts()[static_cast<size_t>(fault)] > 0) world_.Exercised(feature);
  }
}

void Chaos::StartDiskFaults() {
  traffic_.Repeat(3s, [this] {
    SimDisk& disk = world_.cluster.disk(world_.client.AnySlot());
    if (world_.Has(Feature::kHungDisk) && world_.random().OneIn(2)) disk.Stall(world_.random().Between(1s, 5s));
    if (!world_.Has(Feature::kFullDisk)) return;
    uint64_t& limit = disk.settings().limit_bytes;
    limit = limit == 0 ? disk.BytesUsed() + world_.random().Between(1, 20'000) : 0;
  });
}

void Chaos::StartSinkFaults() {
  if (!world_.Has(Feature::kSinkFaults)) return;
  traffic_.Repeat(2s, [this] {
    world_.weather = brokers::DrawWeather(world_.random());
    if (world_.weather != brokers::Weather::kFine) world_.Exercised(Feature::kSinkFaults);
  });
}

void Chaos::Watch() {
  if (!watching_) return;
  faults_.Operate();
  world_.scheduler.After(100ms, [this] { Watch(); });
}

void Chaos::Heal() {
  brokers::Cluster& cluster = world_.cluster;
  faults_.Heal();
  world_.weather = brokers::Weather::kFine;
  if (world_.datacenters) world_.datacenters->Heal();
  for (size_t slot = 0; slot < cluster.size(); ++slot) {
    cluster.disk(slot).inner().FailNextSync(false);
    if (brokers::Node* const node = cluster.node(slot))
      node->process().JumpWall(Process(world_.scheduler, "clock").WallNow() - node->process().WallNow());
    if (cluster.disk(slot).counts().full > 0) world_.Exercised(Feature::kFullDisk);
  }
  traffic_.Finish();
  // Requests with an unknown outcome, pauses and stalls may still be on their way.
  world_.client.Sleep(2s);
  world_.client.AwaitSettled();
  watching_ = false;
}

}  // namespace chronik::sim::swarm
