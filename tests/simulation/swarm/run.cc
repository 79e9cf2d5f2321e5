// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/run.h"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/chaos.h"
#include "tests/simulation/swarm/links.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/ordered_queue.h"
#include "tests/simulation/swarm/queues.h"
#include "tests/simulation/swarm/retry_queue.h"
#include "tests/simulation/swarm/rule_client.h"
#include "tests/simulation/swarm/scenes.h"
#include "tests/simulation/swarm/streams_application.h"

namespace chronik::sim::swarm {
namespace {

struct Scene {
  Feature feature;
  void (*play)(World&, Traffic&);
};

std::vector<Scene> DrawScenes(World& world) {
  std::vector<Scene> scenes = {{Feature::kLongAbsence, &LongAbsence},
                               {Feature::kSlowReturn, &SlowReturn},
                               {Feature::kLongAbsence, &ReturnWithDeletedValue},
                               {Feature::kBrokenLink, &BrokenLink},
                               {Feature::kClockAhead, &ClockAhead},
                               {Feature::kSlowDisk, &SlowDisk},
                               {Feature::kShortStall, &ShortStall},
                               {Feature::kDamagedCommit, &DamagedCommit},
                               {Feature::kPowerCuts, &PowerCutOfOne},
                               {Feature::kPowerCuts, &PowerCutOfAll},
                               {Feature::kNodeAway, &NodeStaysAway},
                               {Feature::kSinkOutage, &SinkOutage},
                               {Feature::kMissingSink, &MissingSink},
                               {Feature::kOtherSink, &OtherSink},
                               {Feature::kEmptiedSink, &EmptiedSink},
                               {Feature::kUndelete, &Undelete},
                               {Feature::kLostPartition, &LostPartition},
                               {Feature::kSecondCopy, &SecondCopy},
                               {Feature::kBackup, &BackToBackup},
                               {Feature::kForcedRecovery, &ForcedRecovery},
                               {Feature::kFailover, &Failover},
                               {Feature::kLastingFault, &LastingFault},
                               {Feature::kSafeStop, &SafeStop},
                               {Feature::kStoreFaults, &StoreFaults},
                               {Feature::kMoveCrashes, &MoveCrashes},
                               {Feature::kTightStores, &TightStores},
                               {Feature::kRashReplace, &RashReplace},
                               {Feature::kLinks, &Promotion},
                               {Feature::kCalm, &Calm}};
  for (size_t i = 1; i < scenes.size(); ++i) std::swap(scenes[i], scenes[world.random().Below(i + 1)]);
  // Corruption may stay unnoticed, so no scene follows that leaves a single copy.
  scenes.push_back({Feature::kBadSector, &BadSector});
  scenes.push_back({Feature::kCorruptDisk, &CorruptDisk});
  scenes.push_back({Feature::kRestore, &Restore});
  std::erase_if(scenes, [&](const Scene& scene) { return !world.Has(scene.feature); });
  return scenes;
}

class Swarm {
 public:
  explicit Swarm(const RunOptions& options) : options_(options), world_(options.seed, options.features, options.nodes) {
    world_.scheduler.trace().Record(options.trace_lines);
  }

  RunResult Run() {
    RunResult result;
    const Instant begin = world_.scheduler.Now();
    try {
      Play();
      world_.Stop();
    } catch (const Violated& violated) {
      result.violation = part_ + ": " + violated.what + " [" + NamesOf(world_.features) + "]";
    }
    const Trace& trace = world_.scheduler.trace();
    result.hash = trace.hash();
    result.lines.assign(trace.lines().begin(), trace.lines().end());
    result.simulated = world_.scheduler.Now() - begin;
    result.nodes = world_.cluster.size();
    result.events = world_.scheduler.events();
    result.acked = world_.acked;
    result.read = world_.read;
    result.faults = chaos_.counts();
    result.exercised = world_.exercised;
    return result;
  }

 private:
  void Play() {
    world_.cluster.Start();
    world_.client.Await("the cluster is not stretched",
                        [this] { return !world_.datacenters || world_.datacenters->WhyNotAtHome().empty(); });
    world_.client.AwaitSettled();
    for (const Feature feature : {Feature::kOneNode, Feature::kDatacenters, Feature::kBalancer})
      world_.Exercised(feature);
    CreateTopics(world_);
    if (world_.Has(Feature::kReplicated)) DeferSyncs();
    CreateQueues(world_);
    CreateLink(world_);
    if (world_.ledger.has_queues) {
      retries_.Create();
      traffic_.Repeat(50ms, [this] { retries_.Step(); });
      ordered_.Create();
      traffic_.Repeat(300ms, [this] { ordered_.Produce(); });
      for (int worker = 0; worker < OrderedQueue::kWorkers; ++worker)
        traffic_.Repeat(50ms, [this, worker] { ordered_.Work(worker); });
    }
    if (world_.Has(Feature::kRules)) {
      rules_.Create();
      traffic_.Repeat(100ms, [this] { rules_.Step(); });
    }
    const bool has_streams = world_.Has(Feature::kGroups);
    if (has_streams) streams_.Create();
    for (size_t thread = 0; has_streams && thread < StreamsApplication::kThreads; ++thread)
      traffic_.Repeat(200ms, [this, thread] { streams_.Work(thread); });
    chaos_.Run(options_.safety / 2);
    if (world_.Has(Feature::kRules)) rules_.Audit();
    if (world_.ledger.has_queues) retries_.Audit();
    if (world_.ledger.has_queues) ordered_.Audit();
    if (has_streams) streams_.Audit();
    Check();
    for (const Scene& scene : DrawScenes(world_)) {
      part_ = NamesOf(Bit(scene.feature));
      world_.scheduler.trace().Line(world_.scheduler.Now(), "scene " + part_);
      scene.play(world_, traffic_);
      world_.Exercised(scene.feature);
      Check();
    }
  }

  // The ledger expects every acknowledged record, which this durability promises while a minority loses power.
  void DeferSyncs() {
    world_.cluster.LimitPowerLossTo(world_.client.AnySlot());
    for (const auto& [group, partition] : std::map(world_.ledger.partitions))
      world_.client.Await("durability is refused",
                          [&] { return SetDurability(world_, partition.topic, "replicated"); });
    traffic_.Repeat(2s,
                    [this] { SetDurability(world_, kPlainTopic, world_.random().OneIn(3) ? "synced" : "replicated"); });
    world_.Exercised(Feature::kReplicated);
  }

  void Check() {
    Client& client = world_.client;
    for (const TopicId topic : std::exchange(world_.doomed_topics, {}))
      client.Await("a topic is not deleted",
                   [&] { return !world_.cluster.NewestImage()->FindTopic(topic) || DeleteTopic(client, topic); });
    if (world_.Has(Feature::kStores)) AwaitStores(world_);
    Audit(world_);
    AuditQueues(world_);
    CreateLink(world_);
    AuditLink(world_);
    AwaitArchived(world_);
    client.Sleep(1ms);  // throws if the audit's last step has failed
    client.AwaitSettled();
  }

  const RunOptions options_;
  World world_;
  RetryQueue retries_{world_};
  OrderedQueue ordered_{world_};
  StreamsApplication streams_{world_};
  RuleClient rules_{world_};
  Traffic traffic_{world_};
  Chaos chaos_{world_, traffic_};
  std::string part_ = "chaos";
};

}  // namespace

// A run that has failed is in no state to be taken down, so it is abandoned.
RunResult Run(const RunOptions& options) {
  auto swarm = std::make_unique<Swarm>(options);
  RunResult result = swarm->Run();
  if (!result.violation.empty()) std::ignore = swarm.release();
  return result;
}

}  // namespace chronik::sim::swarm
