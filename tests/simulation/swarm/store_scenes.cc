// SPDX-License-Identifier: Apache-2.0
// Scenes in which one store of a node fails alone.
#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/scenes.h"

namespace chronik::sim::swarm {
namespace {

using chronik_log_wal::FaultyDisk;
using model::StoreState;

model::StoreReports StoresAt(World& world, size_t slot) {
  const auto stores = world.client.Administer<model::StoreReports>(
      slot, [](broker::Admin& admin, auto answer) { admin.DescribeStores(answer); });
  return stores.ok() && world.cluster.serving(slot) != nullptr ? *stores : model::StoreReports();
}

// Restarts the node with the directory as `source` has it.
void PutBack(World& world, size_t slot, const std::string& directory, const FaultyDisk& source) {
  world.cluster.Kill(slot, brokers::Cluster::Loss::kProcess, brokers::Cluster::kUntilStarted);
  const auto mixed = std::make_shared<FaultyDisk>(1);
  const auto files = mixed->Mount();
  for (const FaultyDisk* disk : {&std::as_const(world.cluster.disk(slot).inner()), &source}) {
    for (const auto& [path, content] : disk->Snapshot()) {
      if (path.starts_with(directory) != (disk == &source)) continue;
      for (size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1))
        files->MakeDirectory(path.substr(0, end));
      mixed->Put(path, content);
    }
  }
  world.cluster.disk(slot).Replace(mixed->Copy());
  world.cluster.StartLater(slot, 50ms);
}

StoreState BreakStore(World& world, size_t slot, const std::string& directory) {
  SimDisk& disk = world.cluster.disk(slot);
  const std::shared_ptr<FaultyDisk> old = disk.inner().Copy();
  switch (world.random().Below(5)) {
    case 0: disk.inner().LimitFiles(directory, 0); return StoreState::kFull;
    case 1: disk.StallSyncs(directory, 100s); return StoreState::kHung;
    case 2: disk.inner().FailSync(directory); return StoreState::kFailed;
    case 3: PutBack(world, slot, directory, FaultyDisk(1)); return StoreState::kEmpty;
    default:
      world.client.Sleep(3s);
      PutBack(world, slot, directory, *old);
      return StoreState::kOld;
  }
}

bool HasSecondCopy(const FaultyDisk& disk) {
  std::map<uint64_t, std::string> homes;
  return std::ranges::any_of(disk.Files(".rix"), [&](const std::string& path) {
    const size_t at = path.find("/groups/");
    const std::string home = path.substr(0, at);
    return homes.try_emplace(std::stoull(path.substr(at + std::size("groups/"))), home).first->second != home;
  });
}

}  // namespace

void AwaitStores(World& world) {
  const auto is_steady = [](const model::StoreReport& store) {
    return (store.state == StoreState::kOnline || store.state == StoreState::kUnused) && store.blocked == 0 &&
           std::ranges::none_of(store.replicas, &model::StoredReplica::incoming);
  };
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    const std::string node = "broker " + std::to_string(slot + 1);
    world.client.Await("the stores of " + node + " do not settle", [&] {
      const model::StoreReports stores = StoresAt(world, slot);
      return !stores.empty() && std::ranges::all_of(stores, is_steady);
    });
    world.client.Await(node + " keeps two logs of a replica",
                       [&] { return !HasSecondCopy(world.cluster.disk(slot).inner()); });
  }
}

void StoreFaults(World& world, Traffic& traffic) {
  Client& client = world.client;
  FinishUpgrade(world);
  client.Await("storage.class is refused", [&] { return SetStorageClass(world, kPlainTopic, "fast"); });
  client.AwaitSettled();
  AwaitStores(world);
  const std::vector<NodeId> holders = world.cluster.NewestImage()->FindTopic(kPlainTopic)->partitions.front().replicas;
  const size_t slot = holders[world.random().Below(holders.size())].value - 1;
  const model::StoreReports before = StoresAt(world, slot);
  const size_t index =
      std::ranges::count(before.at(1).replicas, kPlainTopic, &model::StoredReplica::topic) != 0 ? 1 : 2;
  const std::string name = before.at(index).name;

  world.repairs_stores = false;
  traffic.StartProbers();
  const StoreState expected = BreakStore(world, slot, before.at(index).directory);
  const std::string text = "store '" + name + "' is " + NameOf(expected);
  const auto is_named = [&] {
    const std::string reason = client.Inquire(slot, brokers::Question::kHealth).value_or("");
    // The balancer may give up a hung store before that is the first of the reasons.
    const bool given_up = expected == StoreState::kHung &&
                          reason.ends_with("store '" + name + "' is failed: it was given up while it hung");
    return given_up || reason.find(text) != std::string::npos;
  };
  // A full store goes on while its journal files have room.
  if (!client.Poll(15s, is_named) && expected != StoreState::kFull) throw Violated{"health does not say that " + text};
  if (expected != StoreState::kFull) {
    client.Sleep(world.random().Between(0s, 4s));
    std::string why;
    client.Await(why, [&] {
      const Status replaced = client.Administer<void>(
          slot, [&](broker::Admin& admin, auto answer) { admin.ReplaceStore(name, false, answer); });
      why = replaced.ok() ? "" : replaced.error().message;
      return replaced.ok();
    });
    traffic.Finish();
    client.AwaitSettled();  // without a restart
    traffic.StartProbers();
  }
  world.cluster.disk(slot).inner().LimitFiles("", 0);
  world.cluster.disk(slot).inner().FailSync("");
  world.repairs_stores = true;
  traffic.Finish();
}

// The replica is the only one, so nothing repairs what a move loses. It moves back and forth.
void MoveCrashes(World& world, Traffic& traffic) {
  Client& client = world.client;
  FinishUpgrade(world);
  const std::string topic = world.ledger.partitions.at(world.AnyPartition().group).topic;
  SimDisk& disk = world.cluster.disk(0);
  const auto move_to = [&](const char* name) {
    client.Await("storage.class is refused", [&] { return SetStorageClass(world, topic, name); });
  };
  move_to("default");
  AwaitStores(world);
  constexpr uint64_t kWritesMax = 60;  // more than the move of a small log takes, with the deletion of its source
  for (uint64_t write = 1; write <= kWritesMax; ++write) {
    for (const char* const name : {"fast", "default"}) {
      move_to(name);
      disk.inner().CrashAfter(write);
      client.Poll(600ms, [&] { return disk.inner().crashed(); });
      disk.inner().CrashAfter(0);
      disk.Crash();
      Restart(world, 0);
      client.AwaitSettled();
      AwaitStores(world);
      Audit(world);
    }
  }
  traffic.RunFor(200ms);
}

}  // namespace chronik::sim::swarm
