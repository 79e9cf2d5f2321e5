// SPDX-License-Identifier: Apache-2.0
// Scenes in which nodes lose power right after they have acknowledged records with durability=replicated.

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "kernel/controller/main/controller.h"
#include "tests/simulation/swarm/reader.h"
#include "tests/simulation/swarm/scenes.h"
#include "tests/simulation/swarm/scratch_topic.h"

namespace chronik::sim::swarm {
namespace {

using brokers::Cluster;

constexpr int64_t kBeyondAllRecords = 100;

std::string Label(size_t record) { return "<" + std::to_string(record) + ">"; }

// Writes records of both sizes that the store tells apart. Returns how many there are then, all acknowledged.
size_t WriteMore(World& world, const ScratchTopic& topic, size_t leader, size_t written) {
  const size_t padding = world.random().OneIn(2) ? 10 : 5000;
  const size_t end = written + world.random().Between(4, 12);
  while (written < end && topic.Write(leader, "key", Label(written) + std::string(padding, 'v'))) ++written;
  return written;
}

// The number of records that are there, which have to be the first ones.
size_t CountPrefix(const ScratchTopic& topic, size_t written) {
  size_t kept = 0;
  for (size_t record = 0; record < written; ++record) {
    const size_t copies = topic.Count(Label(record));
    if (copies > 1 || (copies == 1 && kept++ != record)) throw Violated{"a power cut leaves no prefix of the log"};
  }
  return kept;
}

void CutPower(World& world, size_t slot, Duration down) {
  const std::optional<size_t> limit = world.cluster.LimitPowerLossTo(std::nullopt);
  world.cluster.Kill(slot, Cluster::Loss::kPower, down);
  world.cluster.LimitPowerLossTo(limit);
}

bool AnyNodeWarnsOfLoss(World& world) {
  const auto warns = [](const model::Finding& finding) { return finding.kind == "possible_loss"; };
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    brokers::Node* const node = world.cluster.serving(slot);
    if (node != nullptr && std::ranges::any_of(node->broker().controller().floors().findings(), warns)) return true;
  }
  return false;
}

// The follower forgets the records, and meets the third replica, which never had them. It may restart once more.
void CutFollower(World& world, size_t leader, size_t follower, size_t lagging) {
  world.cluster.Kill(leader, Cluster::Loss::kProcess, Cluster::kUntilStarted);
  CutPower(world, follower, 1ms);
  world.cluster.StartLater(lagging, 1ms);
  world.client.Sleep(3s);
  if (world.random().OneIn(2)) world.cluster.Shutdown(follower, 1ms);
  world.client.Sleep(4s);
  world.cluster.StartLater(leader, 1ms);
}

}  // namespace

// One replica is down, so the records are on two, and one of those loses power.
void PowerCutOfOne(World& world, Traffic& /*traffic*/) {
  const ScratchTopic topic(world, {{"durability", "replicated"}});
  const size_t leader = topic.Leader();
  std::vector<NodeId> followers = topic.Holders();
  std::erase(followers, NodeId(leader + 1));
  if (followers.size() != 2) return;
  const size_t follower = followers[0].value - 1;
  const size_t lagging = followers[1].value - 1;
  const bool cuts_leader = !world.Has(Feature::kBalancer) && world.random().OneIn(2);  // it replaces a dead replica
  world.cluster.Kill(lagging, Cluster::Loss::kProcess, Cluster::kUntilStarted);
  if (cuts_leader) world.client.Sleep(3s);
  const size_t written = WriteMore(world, topic, leader, 0);
  if (cuts_leader) {
    CutPower(world, leader, 1ms);
    if (CountPrefix(topic, written) != written) throw Violated{"the power cut of a leader loses records"};
    world.cluster.StartLater(lagging, 1ms);
  } else {
    CutFollower(world, leader, follower, lagging);
  }
  world.client.AwaitSettled();
  if (CountPrefix(topic, written) != written) throw Violated{"the power cut of a minority loses records"};
}

void PowerCutOfAll(World& world, Traffic& /*traffic*/) {
  const ScratchTopic topic(world, {{"durability", "replicated"}});
  Reader reader(world, topic.name(), Offset(kBeyondAllRecords));
  const size_t leader = topic.Leader();
  const size_t old = WriteMore(world, topic, leader, 0);
  world.client.Sleep(500ms);
  const size_t written = WriteMore(world, topic, leader, old);
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) CutPower(world, slot, world.random().Between(1ms, 3s));
  world.client.AwaitSettled();
  const size_t kept = CountPrefix(topic, written);
  if (kept < old) throw Violated{"a power cut loses records that had long been acknowledged"};
  if (kept < written && !AnyNodeWarnsOfLoss(world)) throw Violated{"no node reports the loss of records"};
  if (kept == written) return;
  const Offset end = AwaitEnd(world.client, topic.ref());
  WriteMore(world, topic, topic.Leader(), written);
  reader.ExpectToGoOn(end);
  reader.ExpectToKeep(AwaitEnd(world.client, topic.ref()));
}

}  // namespace chronik::sim::swarm
