// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/run.h"

#include <memory>

#include "tests/simulation/brokers/archive.h"
#include "tests/simulation/brokers/disaster.h"
#include "tests/simulation/brokers/faults.h"
#include "tests/simulation/brokers/formation.h"
#include "tests/simulation/brokers/workload.h"

namespace chronik::sim::brokers {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::seconds kViewsAgreeWithin{6};

class Simulation {
 public:
  explicit Simulation(const RunOptions& options)
      : options_(options),
        scheduler_(options.seed),
        cluster_(scheduler_, Nodes(options), options.seed % 2 == 0),
        workload_(cluster_, Limits(options)),
        oracle_(cluster_),
        formation_(cluster_, [this](const auto& condition) { return Until(condition); }),
        upgrade_(cluster_, BeginsOld(options) ? metadata::kOldestClusterVersion : metadata::kNewestClusterVersion),
        copies_(cluster_, IsStrict(options)),
        faults_(cluster_, oracle_, upgrade_, copies_, FaultsOf(options), MayLoseDisks(options)) {
    cluster_.AdjustSettings([this](model::Settings& settings) { Adjust(settings); });
    cluster_.OnNeedsOperator([this](size_t slot, const Error& why) {
      if (disaster_ && disaster_->begun()) return disaster_->OnRefused(slot);
      why.message.find("old copy") != std::string::npos ? copies_.OnExposed(slot) : upgrade_.OnRefused(slot);
    });
    if (options.datacenters) {
      datacenters_.emplace(cluster_, Datacenters::ShapeOf(options.seed), *options.datacenters, options.seed % 7 == 0);
      disaster_.emplace(cluster_, *datacenters_, [this](const auto& condition) { return Until(condition); });
    }
    if (Archives(options)) {
      archive_.emplace(cluster_);
      cluster_.UseSink([this](size_t) { return archive_->Connect(); });
    }
    scheduler_.trace().Record(options.trace_lines);
  }

  RunResult Run() {
    const Instant begin = scheduler_.Now();
    Housekeep();
    if (formation_.Run(OriginOf(options_))) {
      for (size_t slot = 0; slot < cluster_.size(); ++slot) cluster_.disk(slot).settings() = DiskSettings{};
      workload_.Start();
      faults_.Start(options_.fault_period);
      if (archive_) archive_->StartFaults();
      if (datacenters_) datacenters_->StartFaults();
      RunFor(options_.safety);
      faults_.Heal();
      if (datacenters_) datacenters_->Heal();
      if (archive_) archive_->Heal();
      workload_.Quiesce();
      if (Until([this](std::string* why) { return Rested(why); })) ReadAll();
      workload_.Stop();
      if (cluster_.violation().empty() && AwaitBalance() && AwaitArchive()) End();
    }
    workload_.Stop();
    housekeeping_ = false;
    RunResult result;
    result.violation = cluster_.violation();
    result.hash = scheduler_.trace().hash();
    result.simulated = scheduler_.Now() - begin;
    if (result.violation.empty()) cluster_.Stop();
    result.nodes = cluster_.size();
    result.events = scheduler_.events();
    result.acked = workload_.history().acked();
    result.read = workload_.history().read();
    result.faults = faults_.counts();
    result.lines.assign(scheduler_.trace().lines().begin(), scheduler_.trace().lines().end());
    return result;
  }

 private:
  static size_t Nodes(const RunOptions& options) {
    constexpr size_t kSizes[] = {3, 4, 3, 5};
    if (options.datacenters) return Datacenters::ShapeOf(options.seed).size();
    return options.nodes != 0 ? std::max<size_t>(options.nodes, 2) : kSizes[options.seed % 4];
  }
  static Origin OriginOf(const RunOptions& options) {
    constexpr Origin kOrigins[] = {Origin::kEmptyNodes, Origin::kGrownInTime, Origin::kEmptyNodes, Origin::kGrownLate,
                                   Origin::kEmptyNodes};
    return options.origin != Origin::kBySeed ? options.origin : kOrigins[options.seed % std::size(kOrigins)];
  }
  // A partition with fewer replicas may be lost with a disk.
  static Workload::Limits Limits(const RunOptions& options) {
    Workload::Limits limits;
    if (options.seed % 3 == 0) limits.replicas_min = 1;
    limits.tiering = Archives(options);
    return limits;
  }

  // Datacenters need the newest cluster version, and some of their shapes leave a partition with fewer than three
  // voters.
  static uint64_t FaultsOf(const RunOptions& options) {
    const auto bit = [](Fault fault) { return uint64_t{1} << static_cast<size_t>(fault); };
    return options.datacenters ? options.faults & ~(bit(Fault::kUpgrade) | bit(Fault::kOldCopy)) : options.faults;
  }
  static bool MayLoseDisks(const RunOptions& options) {
    return Limits(options).replicas_min == 3 && (!options.datacenters || Nodes(options) == 6);
  }
  static bool BeginsOld(const RunOptions& options) {
    return (FaultsOf(options) >> static_cast<size_t>(Fault::kUpgrade) & 1) != 0 && options.seed % 7 < 3;
  }
  static bool IsStrict(const RunOptions& options) { return options.strict_restart.value_or(options.seed % 11 < 4); }
  static bool Archives(const RunOptions& options) { return options.archive.value_or(options.seed % 17 < 9); }
  bool HasRacks() const { return options_.seed % 13 < 4; }

  void Adjust(model::Settings& settings) const {
    const size_t slot = settings.node_id.value - 1;
    settings.highest_cluster_version = upgrade_.HighestAt(slot);
    settings.strict_restart = IsStrict(options_);
    settings.balancer = {.mode = model::BalancerOptions::Mode::kFull,
                         .delay = milliseconds(500),
                         .dead_node_timeout = std::chrono::seconds(1),
                         .max_moves = 2};
    settings.recovery_bytes_per_second = 4 << 20;
    settings.scrub_bytes_per_second = options_.seed % 19 < 6 ? 1 << 20 : 0;
    settings.scrub_interval = std::chrono::seconds(2);
    settings.disk_space = [this, slot] { return faults_.SpaceAt(slot); };
    if (HasRacks()) settings.rack = "rack" + std::to_string(slot % 3);
    if (archive_) Archive::Adjust(settings);
    if (datacenters_) datacenters_->Adjust(settings);
  }

  bool AwaitArchive() {
    return !archive_ || Until([this](std::string* why) { return (*why = archive_->WhyNotSettled()).empty(); });
  }

  // Then the balancer is paused, because the last checks kill brokers for good.
  bool AwaitBalance() {
    // In sync mode a partition has one replica at home, so no new order evens out leaders.
    const bool constrained =
        HasRacks() || Limits(options_).replicas_min < 3 || options_.datacenters == metadata::ReplicationMode::kSync;
    if (!Until([&](std::string* why) { return (*why = oracle_.WhyUnbalanced(constrained)).empty(); })) return false;
    return Until([this](std::string* why) {
      const metadata::ImagePtr image = cluster_.NewestImage();
      if (!cluster_.Settled(why)) return false;
      if (image->balancer_paused()) return true;
      broker::Command(cluster_.serving(0)->broker(), &balancer::Balancer::SetPaused, true, std::chrono::seconds(1),
                      [](const Status&) {});
      *why = "the balancer is not paused";
      return false;
    });
  }

  void Housekeep() {
    scheduler_.After(milliseconds(100), [this] {
      if (!housekeeping_) return;
      cluster_.Housekeep();
      if (archive_) archive_->Check();
      if (!disaster_ || !disaster_->begun()) {
        if (!copies_.restored()) oracle_.CheckInSync();
        if (datacenters_) datacenters_->CheckConfigurations();
        faults_.Operate();
      }
      Housekeep();
    });
  }

  bool RunFor(Duration duration) {
    const Instant end = scheduler_.Now() + duration;
    while (cluster_.violation().empty() && scheduler_.NextEvent() <= end) scheduler_.RunOne();
    return cluster_.violation().empty();
  }

  bool Rested(std::string* why) {
    if (!workload_.idle()) {
      *why = "clients are not answered";
    } else if (datacenters_) {
      return (*why = datacenters_->WhyNotAtHome()).empty();
    } else {
      return cluster_.Settled(why);
    }
    return false;
  }

  void ReadAll() {
    workload_.ReadAll();
    Until([this](std::string* why) {
      *why = "not everything can be read";
      return workload_.done();
    });
  }

  void End() {
    if (!disaster_ || options_.seed % 5 == 0) return CheckViews();
    if (archive_) archive_->OnFork();
    disaster_->Run();
  }

  // With all brokers, and then with two gone for good, so that some partitions lose their leader and get no other.
  void CheckViews() {
    const auto agree = [this](std::string* why) { return (*why = oracle_.WhyViewsDiffer()).empty(); };
    if (!Until(agree, kViewsAgreeWithin)) return;
    for (size_t kills = std::min<size_t>(2, cluster_.size() - 1); kills > 0; --kills)
      cluster_.Kill(scheduler_.random().Below(cluster_.size()), Cluster::Loss::kProcess, Cluster::kUntilStarted);
    if (RunFor(std::chrono::seconds(1))) Until(agree, kViewsAgreeWithin);
  }

  template <class Condition>
  bool Until(Condition condition, std::optional<Duration> limit = std::nullopt) {
    const Instant end = scheduler_.Now() + limit.value_or(options_.liveness);
    for (std::string why; !condition(&why);) {
      if (!RunFor(milliseconds(200))) return false;
      if (scheduler_.Now() < end) continue;
      cluster_.Violate("liveness: " + why);
      scheduler_.trace().Line(scheduler_.Now(), cluster_.Describe());
      return false;
    }
    return cluster_.violation().empty();
  }

  const RunOptions options_;
  Scheduler scheduler_;
  Cluster cluster_;
  Workload workload_;
  Oracle oracle_;
  Formation formation_;
  RollingUpgrade upgrade_;
  OldCopies copies_;
  Faults faults_;
  std::optional<Archive> archive_;
  std::optional<Datacenters> datacenters_;
  std::optional<Disaster> disaster_;
  bool housekeeping_ = true;
};

}  // namespace

// What a violation leaves behind is in no state to be taken down; it is abandoned.
RunResult Run(const RunOptions& options) {
  auto simulation = std::make_unique<Simulation>(options);
  RunResult result = simulation->Run();
  if (!result.violation.empty()) (void)simulation.release();
  return result;
}

}  // namespace chronik::sim::brokers
