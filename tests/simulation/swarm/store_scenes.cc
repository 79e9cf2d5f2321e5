// SPDX-License-Identifier: Apache-2.0
// Scenes in which one store of a node fails alone, or has too little room.
#include "kernel/records/builder.h"
#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/scenes.h"

namespace chronik::sim::swarm {
namespace {

using chronik_log_wal::FaultyDisk;
using model::StoreState;

model::StoreReports StoresAt(World& world, size_t slot) {
  const auto stores = world.client.Administer<model::StoreReports>(
      slot, [](broker::BrokerNode& node, auto answer) { node.admin().DescribeStores(answer); });
  return stores.ok() && world.cluster.serving(slot) != nullptr ? *stores : model::StoreReports();
}

// Restarts the node with the directory as `source` has it. Returns the disk as it was.
std::shared_ptr<FaultyDisk> PutBack(World& world, size_t slot, const std::string& directory, const FaultyDisk& source) {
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
  std::shared_ptr<FaultyDisk> before = world.cluster.disk(slot).inner().Copy();
  world.cluster.disk(slot).Replace(mixed->Copy());
  world.cluster.StartLater(slot, 50ms);
  return before;
}

// `intact` gets the disk as it was before its data was taken away, if it is.
StoreState BreakStore(World& world, size_t slot, const std::string& directory, std::shared_ptr<FaultyDisk>& intact) {
  SimDisk& disk = world.cluster.disk(slot);
  const std::shared_ptr<FaultyDisk> old = disk.inner().Copy();
  switch (world.random().Below(5)) {
    case 0: disk.inner().LimitFiles(directory, 0); return StoreState::kFull;
    case 1: disk.StallSyncs(directory, world.cluster.size() == 1 ? 12s : 100s); return StoreState::kHung;
    case 2: disk.inner().FailSync(directory); return StoreState::kFailed;
    case 3: intact = PutBack(world, slot, directory, FaultyDisk(1)); return StoreState::kEmpty;
    default:
      world.client.Sleep(3s);
      intact = PutBack(world, slot, directory, *old);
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

void MoveTo(World& world, const std::string& topic, const char* storage_class) {
  world.client.Await("storage.class is refused", [&] { return SetStorageClass(world, topic, storage_class); });
  world.client.AwaitSettled();
  AwaitStores(world);
}

std::string StoreOfPlainTopic(World& world, size_t slot) {
  return std::ranges::count(StoresAt(world, slot).at(1).replicas, kPlainTopic, &model::StoredReplica::topic) != 0 ? "a"
                                                                                                                  : "b";
}

Status Replace(World& world, size_t slot, const std::string& name) {
  return world.client.Administer<void>(slot, [&](broker::BrokerNode& node, auto answer) {
    broker::Command(node, &controller::StoreService::Replace, name, false, answer);
  });
}

// A topic outside the ledger that is large against the journals, whose size varies.
constexpr const char* kBallastTopic = "ballast";
constexpr uint64_t kBallastBatchBytes = 60'000;
constexpr uint64_t kBallastBatches = 8;  // in each partition

TopicId CreateBallast(World& world, const char* storage_class) {
  Client& client = world.client;
  client.Await("the ballast is not created", [&] {
    client.Call<bool>(client.AnySlot(), [](broker::Broker& broker, auto answer) {
      broker.topics.CreateTopics({{kBallastTopic, 8, -1, {}, {}}}, false, 2s,
                                 [answer](const auto&) mutable { answer(true); });
    });
    return world.cluster.NewestImage()->FindTopic(kBallastTopic) != nullptr;
  });
  MoveTo(world, kBallastTopic, storage_class);
  return world.cluster.NewestImage()->FindTopic(kBallastTopic)->id;
}

void FillBallast(World& world, WallTime now) {
  Client& client = world.client;
  const metadata::TopicPtr topic = world.cluster.NewestImage()->FindTopic(kBallastTopic);
  for (size_t i = 0; i < kBallastBatches * topic->partitions.size(); ++i) {
    const size_t index = i / kBallastBatches;
    const model::PartitionRef ref{topic->id, PartitionId(static_cast<int32_t>(index)), topic->partitions[index].group};
    const auto produce = [ref, now](broker::Broker& broker, auto answer) {
      records::BatchBuilder builder;
      builder.Add(now, std::nullopt, AsBytes(std::string(kBallastBatchBytes, 'b')));
      model::ProduceRequest request;
      request.items.push_back({ref, builder.Build()});
      request.timeout = 3s;
      broker.data.Produce(std::move(request), [answer](const auto& outcomes) mutable { answer(!outcomes[0].error); });
    };
    client.Await("the ballast is refused",
                 [&] { return client.Call<bool>(client.LeaderOf(ref.group), produce).value_or(false); });
  }
}

// A copy that does not fit would pause before it fills the disk, but it should not have begun.
void ExpectBallastFits(World& world, size_t slot, const std::string& name) {
  for (const model::StoreReport& store : StoresAt(world, slot)) {
    int64_t missing = 0;
    for (const model::StoredReplica& replica : store.replicas) {
      if (replica.topic == kBallastTopic)
        missing += static_cast<int64_t>(kBallastBatches * kBallastBatchBytes) - static_cast<int64_t>(replica.bytes);
    }
    if (store.name == name && missing > store.space.usable_bytes)
      throw Violated{"store '" + name + "' has begun copies that do not fit"};
  }
}

// The stores of a majority hang under an idle leader, whose ISR therefore keeps them. All are replaced at once.
void ReplaceHungMajority(World& world) {
  MoveTo(world, kPlainTopic, "fast");
  const metadata::Partition partition = world.cluster.NewestImage()->FindTopic(kPlainTopic)->partitions.front();
  std::vector<NodeId> followers = partition.Voters();
  std::erase(followers, NodeId(world.client.LeaderOf(partition.group) + 1));
  for (const NodeId node : followers) world.cluster.disk(node.value - 1).StallSyncs(brokers::DirectoryOfStore(""), 24s);
  world.client.Sleep(12s);
  for (const NodeId node : followers) {
    brokers::Node* const broker = world.cluster.serving(node.value - 1);
    if (broker == nullptr) continue;
    for (const char* const name : {"a", "b"})
      broker::Command(broker->broker(), &controller::StoreService::Replace, name, false, [](const Status&) {});
  }
  world.client.Sleep(12s);
}

// The data directory of a single node comes back from before a move. Afterwards the operator finds the newer one.
void ReplaceNewerStore(World& world, Traffic& traffic) {
  std::set<std::string> topics;
  for (const auto& [group, partition] : world.ledger.partitions) topics.insert(partition.topic);
  for (const std::string& topic : topics) MoveTo(world, topic, "default");
  SimDisk& disk = world.cluster.disk(0);
  const std::shared_ptr<FaultyDisk> backup = disk.inner().Copy();
  MoveTo(world, kPlainTopic, "fast");
  traffic.RunFor(1s);
  for (int stamps = 0; stamps < 2; ++stamps) {
    Restart(world, 0);
    AwaitStores(world);
  }
  const std::string name = StoreOfPlainTopic(world, 0);
  const auto start_on = [&](const std::shared_ptr<FaultyDisk>& data_directory) {
    world.cluster.Kill(0, brokers::Cluster::Loss::kProcess, brokers::Cluster::kUntilStarted);
    std::shared_ptr<FaultyDisk> before = disk.inner().Copy();
    world.cluster.Restore(0, data_directory);
    world.cluster.ForgetImages();
    PutBack(world, 0, brokers::DirectoryOfStore(""), *before);
    world.client.Sleep(1s);
    return before;
  };
  world.repairs_stores = false;
  const std::shared_ptr<FaultyDisk> newer = start_on(backup);
  std::ignore = Replace(world, 0, name);
  start_on(newer);
  world.repairs_stores = true;
}

}  // namespace

void AwaitStores(World& world) {
  const auto is_steady = [](const model::StoreReport& store) {
    return (store.state == StoreState::kOnline || store.state == StoreState::kUnused) && store.blocked == 0 &&
           store.waiting == 0 && std::ranges::none_of(store.replicas, &model::StoredReplica::incoming);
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
  MoveTo(world, kPlainTopic, "fast");
  const std::vector<NodeId> holders = world.cluster.NewestImage()->FindTopic(kPlainTopic)->partitions.front().replicas;
  const size_t slot = holders[world.random().Below(holders.size())].value - 1;
  const std::string name = StoreOfPlainTopic(world, slot);
  const std::string directory = brokers::DirectoryOfStore(name);
  std::shared_ptr<FaultyDisk> intact;

  world.repairs_stores = false;
  traffic.StartProbers();
  const StoreState expected = BreakStore(world, slot, directory, intact);
  const std::string text = "store '" + name + "' is " + NameOf(expected);
  const auto is_named = [&] {
    const std::string reason = client.Inquire(slot, brokers::Question::kHealth).value_or("");
    // The balancer may give up a hung store before health is asked.
    const bool given_up =
        expected == StoreState::kHung &&
        reason.find("store '" + name + "' is failed: it was given up while it hung") != std::string::npos;
    return given_up || reason.find(text) != std::string::npos;
  };
  // A full store goes on while its journal files have room.
  if (!client.Poll(15s, is_named) && expected != StoreState::kFull) throw Violated{"health does not say that " + text};
  if (holders.size() == 1) {
    std::ignore = Replace(world, slot, name);  // the audit finds what this loses
    if (intact) PutBack(world, slot, directory, *intact);
  } else if (expected != StoreState::kFull) {
    client.Sleep(world.random().Between(0s, 4s));
    std::string why;
    client.Await(why, [&] {
      const Status replaced = Replace(world, slot, name);
      why = replaced.ok() ? "" : replaced.error().message;
      if (!why.ends_with("drain it instead")) return replaced.ok();
      // Either a success came too late, or health named an earlier stall, and this one is still to be noticed.
      return expected != StoreState::kHung || !client.Poll(15s, is_named);
    });
    traffic.Finish();
    client.AwaitSettled();  // without a restart
    traffic.StartProbers();
  }
  world.cluster.disk(slot).inner().LimitFiles("", 0);
  world.cluster.disk(slot).inner().FailSync("");
  world.repairs_stores = true;
  traffic.Finish();
  traffic.RunFor(100ms);  // ends the outage for the health oracle
}

// World::RepairStores has the oracle: no volume refuses a write.
void TightStores(World& world, Traffic& /*traffic*/) {
  FinishUpgrade(world);
  enum class Cause : uint8_t { kClassChange, kLostDisk, kDowntime };
  const auto cause = static_cast<Cause>(world.random().Below(world.cluster.size() > 1 ? 3 : 1));
  const bool starts_fast = cause == Cause::kLostDisk || world.random().OneIn(2);
  const TopicId ballast = CreateBallast(world, starts_fast ? "fast" : "default");
  const size_t slot = world.client.AnySlot();
  const WallTime now = world.cluster.node(0)->process().WallNow();
  if (cause == Cause::kDowntime)
    world.cluster.Kill(slot, brokers::Cluster::Loss::kProcess, brokers::Cluster::kUntilStarted);
  FillBallast(world, now);
  if (cause != Cause::kDowntime) world.client.AwaitSettled();
  SimDisk& disk = world.cluster.disk(slot);
  for (auto& [directory, volume] : disk.volumes()) {
    // Other files take a part, so that the margin above each limit holds the journals: a start makes two
    // files of 256 KiB for each lane. A node that returns may spend half of that margin on catching up.
    disk.inner().Put(directory + "/other", std::string((cause == Cause::kDowntime ? 18 : 10) << 20, 'o'));
    const uint64_t wanted = disk.BytesInVolume(directory) + world.random().Between(1, 12) * kBallastBatchBytes;
    volume.bytes = wanted * 100 / (cause == Cause::kClassChange ? 80 : 90);
  }
  world.repairs_stores = false;
  if (cause == Cause::kLostDisk) {
    disk.inner().FailSync(brokers::DirectoryOfStore("a"));
    world.client.Sleep(world.random().Between(4s, 10s));
    std::ignore = Replace(world, slot, "a");
  } else if (cause == Cause::kDowntime) {
    world.cluster.StartLater(slot, 50ms);
  } else {
    world.client.Await("storage.class is refused",
                       [&] { return SetStorageClass(world, kBallastTopic, starts_fast ? "default" : "fast"); });
  }
  world.client.Sleep(world.random().Between(3s, 8s));
  if (cause == Cause::kLostDisk) ExpectBallastFits(world, slot, "b");
  for (const auto& [directory, volume] : disk.volumes()) disk.inner().Put(directory + "/other", "");
  world.DrawVolumes();
  disk.inner().FailSync("");
  world.repairs_stores = true;
  AwaitStores(world);
  world.client.AwaitSettled();
  world.doomed_topics.push_back(ballast);
}

// No command says accept_loss, so the audit has to find every record. An archive would take the node for a copy.
void RashReplace(World& world, Traffic& traffic) {
  FinishUpgrade(world);
  if (world.cluster.size() > 1) {
    ReplaceHungMajority(world);
  } else if (world.Has(Feature::kArchive)) {
    StoreFaults(world, traffic);
  } else {
    ReplaceNewerStore(world, traffic);
  }
  world.client.AwaitSettled();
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
