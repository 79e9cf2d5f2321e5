// SPDX-License-Identifier: Apache-2.0
// Scenes that hold health and safe-to-stop against what clients experience.

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/scenes.h"

namespace chronik::sim::swarm {
namespace {

using brokers::Question;

void AwaitHealthy(World& world) {
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    std::string why;
    world.client.Await(
        why, [&] { return (why = world.client.Inquire(slot, Question::kHealth).value_or("no health")).empty(); });
  }
}

// One disk hangs, one process pauses, or one link breaks, silently.
void BreakSomething(World& world, Duration duration) {
  brokers::Cluster& cluster = world.cluster;
  const size_t slot = world.client.AnySlot();
  const uint64_t choice = cluster.size() > 1 ? world.random().Below(5) : 0;
  world.scheduler.Note("break", {slot, choice});
  if (choice < 2) return cluster.disk(slot).Stall(duration);
  if (choice == 2) return cluster.node(slot)->process().Pause(duration);
  const size_t other = (slot + 1 + world.random().Below(cluster.size() - 1)) % cluster.size();
  cluster.network().Cut(slot, other, true);
  cluster.network().Cut(other, slot, choice == 3);
}

// Reads the oldest record at the leader.
void ReadOldest(World& world, const model::PartitionRef& ref) {
  const size_t slot = world.client.LeaderOf(ref.group);
  model::FetchRequest request;
  request.max_wait = 0ms;
  request.items.push_back({.partition = ref, .offset = Offset(0), .max_bytes = 1});
  auto outcomes = world.client.Fetch(slot, request);
  const auto is_deleted = [&] {
    return outcomes && outcomes->front().error && outcomes->front().error->code == ErrorCode::kOffsetOutOfRange;
  };
  if (is_deleted()) {
    request.items.front().offset = outcomes->front().log_start_offset;
    outcomes = world.client.Fetch(slot, request);
  }
  world.health.Note(ref.group, "read", is_deleted() || (outcomes && !outcomes->front().error));
}

}  // namespace

void LastingFault(World& world, Traffic& traffic) {
  constexpr auto kLength = HealthOracle::kOutageMax + 3s;
  brokers::Cluster& cluster = world.cluster;
  AwaitHealthy(world);
  traffic.StartProbers();
  for (const model::PartitionRef& ref : world.Partitions())
    traffic.Repeat(1s, [&world, ref] { ReadOldest(world, ref); });
  world.client.Sleep(300ms);
  for (uint64_t left = world.random().Between(1, 2); left > 0; --left) {
    if (world.Has(Feature::kTiering) && world.random().OneIn(3)) {
      world.weather = brokers::Weather::kDown;
    } else if (world.random().OneIn(4)) {
      for (size_t slot = 0; slot < cluster.size(); ++slot)
        cluster.disk(slot).settings().limit_bytes = cluster.disk(slot).BytesUsed();
    } else {
      BreakSomething(world, kLength);
    }
  }
  world.client.Sleep(kLength);
  cluster.network().Heal();
  world.weather = brokers::Weather::kFine;
  for (size_t slot = 0; slot < cluster.size(); ++slot) cluster.disk(slot).settings().limit_bytes = 0;
  traffic.Finish();
  AwaitHealthy(world);
  traffic.RunFor(100ms);  // without a success, the outage of the next scene would continue this one
}

// The question comes at any time after a fault, also at once. A yes has to hold while that fault lasts.
void SafeStop(World& world, Traffic& traffic) {
  Client& client = world.client;
  AwaitHealthy(world);
  const bool busy = world.random().OneIn(2);
  if (busy) traffic.StartProbers();
  const bool faulty = !world.random().OneIn(4);
  if (faulty) BreakSomething(world, HealthOracle::kOutageMax + 7s);
  client.Sleep(world.random().OneIn(2) ? 1ms : world.random().Between(0s, 3s));
  const size_t slot = client.AnySlot();
  if (client.Inquire(slot, Question::kSafeToStop) == "") {
    std::vector<model::PartitionRef> needed = world.Partitions();
    const metadata::ImagePtr image = world.cluster.NewestImage();
    std::erase_if(needed, [&](const model::PartitionRef& ref) {
      return !image->FindTopic(ref.topic)->partitions[ref.partition.value].Votes(NodeId(slot + 1));
    });
    world.cluster.Shutdown(slot, brokers::Cluster::kUntilStarted);
    if (!client.Poll(1s, [&] { return world.cluster.node(slot) == nullptr; }))
      world.cluster.Kill(slot, brokers::Cluster::Loss::kProcess, brokers::Cluster::kUntilStarted);
    if (!busy) traffic.StartProbers();
    const auto is_served = [&, since = client.Now() + 100ms](const model::PartitionRef& ref) {
      return traffic.LastAckOf(ref.group) > since;
    };
    if (!client.Poll(HealthOracle::kOutageMax, [&] { return std::ranges::all_of(needed, is_served); })) {
      world.scheduler.trace().Line(client.Now(), world.cluster.Describe());
      throw Violated{"broker " + std::to_string(slot + 1) +
                     " was safe to stop, but a partition takes no records without it"};
    }
    world.cluster.StartLater(slot, 1ms);
  }
  world.cluster.network().Heal();
  traffic.Finish();
  client.AwaitSettled();
  AwaitHealthy(world);
}

// A move or a transfer of the balancer may show for a moment, far below the delay of any alert.
void Calm(World& world, Traffic& traffic) {
  if (world.Has(Feature::kEmptiedSink)) {
    AwaitArchived(world);    // a missing chunk is a fault, also before a node has noticed it
    world.client.Sleep(2s);  // until the last report of one has reached every node
  }
  AwaitHealthy(world);
  if (world.random().OneIn(2)) traffic.StartProbers();
  const size_t slot = world.client.AnySlot();
  Instant healthy_at = world.client.Now();
  for (const Instant end = healthy_at + HealthOracle::kOutageMax; world.client.Now() < end; world.client.Sleep(250ms)) {
    const std::string reason = world.client.Inquire(slot, Question::kHealth).value_or("no answer");
    if (reason.empty()) healthy_at = world.client.Now();
    if (world.client.Now() - healthy_at > (world.Has(Feature::kBalancer) ? 5s : 1s))
      throw Violated{"an alarm without a fault: " + reason};
  }
  traffic.Finish();
}

}  // namespace chronik::sim::swarm
