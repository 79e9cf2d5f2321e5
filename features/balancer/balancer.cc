// SPDX-License-Identifier: Apache-2.0
#include "features/balancer/balancer.h"

#include <algorithm>
#include <string_view>

#include "kernel/base/activity.h"
#include "kernel/base/log.h"
#include "kernel/controller/lookup.h"
#include "kernel/controller/main/controller.h"
#include "kernel/controller/membership/proposals.h"
#include "kernel/controller/topics/planning_scan.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/planner/moves.h"
#include "kernel/planner/node_disks.h"
#include "kernel/planner/replication_factor.h"

namespace chronik::balancer {
namespace {

using controller::Commands;
using controller::PlanningInput;
using controller::PlanningScan;

constexpr std::chrono::seconds kBalanceInterval{1};
constexpr std::chrono::milliseconds kIntervalWhileMoving{200};
constexpr std::chrono::seconds kMoveProposalTimeout{5};

void LogMoves(const std::vector<model::MoveReport>& moves) {
  std::map<metadata::MoveCause, size_t> counts;
  for (const model::MoveReport& move : moves) ++counts[move.cause];
  for (const auto& [cause, count] : counts) {
    const model::MoveReport& first = *std::ranges::find(moves, cause, &model::MoveReport::cause);
    CHRONIK_LOG(kInfo) << "balancer: moving " << count << " partitions for " << metadata::NameOf(cause) << ", such as "
                       << first.topic << "-" << first.partition;
  }
}

Result<metadata::TopicPtr> TopicNamed(const metadata::MetadataImage& image, const std::string& name) {
  if (metadata::TopicPtr topic = image.FindTopic(name)) return topic;
  return Error{ErrorCode::kUnknownTopic, "there is no topic '" + name + "'"};
}

const char* StateOf(const model::BalanceReport& report) {
  const auto has = [&report](std::string_view kind) {
    return std::ranges::any_of(report.obstacles, [kind](const model::Obstacle& one) { return one.kind == kind; });
  };
  if (report.moving > 0 || !report.planned.empty()) return "moving";
  if (has("waiting")) return "waiting";
  return report.obstacles.size() > (has("tolerated") ? 1 : 0) ? "blocked" : "balanced";
}

model::BalanceReport ReportBalance(const PlanningInput& input, const planner::BalanceOptions& options,
                                   const std::optional<model::Obstacle>& idle) {
  planner::BalancePlan plan = planner::PlanBalance(*input.image, input.condition, options);
  model::BalanceReport report{"", 0, 0, std::move(plan.nodes), {}, std::move(plan.moves), std::move(plan.obstacles)};
  std::map<NodeId, size_t> leaders = input.leaders;
  input.image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::Partition& p = topic->partitions[i];
      report.pinned += p.pinned ? 1 : 0;
      if (p.moving() && ++report.moving <= model::BalanceReport::kListedMovesMax)
        report.in_progress.push_back(
            {topic->name, PartitionId(static_cast<int32_t>(i)), p.origin, p.replicas, p.cause});
    }
  });
  for (model::NodeBalance& node : report.nodes) node.leaders = leaders[node.id];
  report.state = idle ? idle->kind : StateOf(report);
  if (idle) report.obstacles = {*idle};
  return report;
}

}  // namespace

Balancer::Balancer(broker::BrokerNode& node, const planner::BalanceOptions& options)
    : context_(node.controller().context()),
      metadata_(node.controller().metadata()),
      nodes_(node.controller().nodes()),
      usages_(node.controller().usages()),
      options_(options),
      timer_(context_.executor) {}

void Balancer::OnServing() {
  if (context_.settings.clustered()) Tick();
}

// The end of a move makes room for the next.
void Balancer::OnImage(const metadata::MetadataImage& /*image*/, const metadata::Effect* effect) {
  const bool moved = effect != nullptr && std::holds_alternative<metadata::PartitionsReassigned>(*effect);
  if (moved && timer_.pending() && metadata_.leads() && !std::exchange(due_soon_, true))
    timer_.Start(kIntervalWhileMoving, [this] { Tick(); });
}

void Balancer::Tick() {
  NameActivity("balancer");
  due_soon_ = false;
  timer_.Start(kBalanceInterval, [this] { Tick(); });
  if (std::exchange(seen_node_changes_, nodes_.changes()) != nodes_.changes()) evening_out_ = true;
  if (metadata_.leads() && !WhyIdle()) {
    if (!proposing_) Step();
  } else {
    evening_out_ = true;
    planned_for_.reset();
  }
  usages_.SetEveningOut(evening_out_);
}

std::optional<model::Obstacle> Balancer::WhyIdle() const {
  const metadata::MetadataImage& image = *context_.state().image;
  if (!context_.settings.clustered()) return model::Obstacle{"off", "this node runs without a cluster"};
  if (options_.mode != model::BalancerOptions::Mode::kFull)
    return model::Obstacle{"off", "balancer.mode is not \"full\""};
  if (image.balancer_paused()) return model::Obstacle{"paused", "`chronikctl balance resume` continues"};
  return std::nullopt;
}

planner::ClusterCondition Balancer::Condition() const {
  planner::ClusterCondition condition = nodes_.Condition();
  const model::NodeUsage* const of_leader = usages_.UsageOf(metadata_.leader());
  condition.evening_out = metadata_.leads() || of_leader == nullptr ? evening_out_ : of_leader->evening_out;
  condition.traffic_rests = context_.executor.Now() < traffic_rests_until_;
  return condition;
}

void Balancer::Step() {
  const planner::ClusterCondition condition = Condition();
  Inputs inputs{context_.state().version(),
                condition.nodes,
                {},
                condition.settled,
                context_.executor.Now().time_since_epoch() / (options_.traffic_window / 4)};
  for (const auto& [node, usage] : condition.usages) {
    std::vector<uint64_t>& figures = inputs.disks[node] = {usage.storage.homeless.size()};
    const planner::NodeDisks disks(condition, node);
    for (const planner::NodeDisks::Disk& disk : disks.all())
      figures.push_back(disk.takes_replicas ? disk.room.used_bytes * 100 / std::max<uint64_t>(disk.room.disk_bytes, 1)
                                            : 100);
  }
  if (std::exchange(planned_for_, inputs) == inputs) return;
  const metadata::MetadataImage& image = *context_.state().image;
  const planner::BalancePlan plan = planner::PlanBalance(image, condition, options_);
  evening_out_ = plan.evening_out;
  std::vector<metadata::Command> commands = planner::CommandsFor(image, plan.moves);
  if (plan.voters) {
    CHRONIK_LOG(kInfo) << "balancer: nodes " << membership::ListOf(plan.voters->voters)
                       << " are to vote on the metadata";
    commands.emplace_back(*plan.voters);
  }
  if (commands.empty()) return;
  if (!plan.moves.empty() && plan.moves.front().cause == metadata::MoveCause::kLeaderTraffic)
    traffic_rests_until_ = context_.executor.Now() + 2 * options_.traffic_window;
  LogMoves(plan.moves);
  proposing_ = true;
  controller::ProposeAll(metadata_, commands, kMoveProposalTimeout, [this](const Status&) {
    proposing_ = false;
    planned_for_.reset();  // the next plan sees the outcome
  });
}

// --- for operators

void Balancer::Describe(Callback<Result<model::BalanceReport>> done) {
  if (!context_.serving()) return done(controller::ShuttingDown());
  PlanningScan::Run(context_, context_.state().image, Condition(), std::move(done),
                    [options = options_, idle = WhyIdle()](const PlanningInput& input) {
                      return ReportBalance(input, options, idle);
                    });
}

void Balancer::Explain(const std::string& topic, PartitionId partition, Callback<Result<model::PlacementReport>> done) {
  const auto found = controller::FindPartition(context_, topic, partition);
  if (!found.ok()) return done(found.error());
  // The input's image keeps the partition alive.
  auto explain = [asked = *found, idle = WhyIdle()](const PlanningInput& input) {
    model::PlacementReport report = planner::ExplainPlacement(*input.image, input.condition, input.options, *asked);
    if (idle && report.partition.kind == std::string_view("movable")) report.partition = *idle;
    return report;
  };
  PlanningScan::Run(context_, context_.state().image, Condition(), std::move(done), std::move(explain));
}

void Balancer::SetPaused(bool paused, Duration timeout, Callback<Status> done) {
  controller::PlanAndPropose(
      context_, metadata_,
      [paused]() -> Commands { return std::vector<metadata::Command>{metadata::SetBalancerPaused{paused}}; }, timeout,
      std::move(done));
}

void Balancer::Unpin(const std::string& topic, Duration timeout, Callback<Status> done) {
  auto plan = [this, topic]() -> Commands {
    const metadata::MetadataImage& image = *context_.state().image;
    if (!topic.empty()) CHRONIK_RETURN_IF_ERROR(TopicNamed(image, topic));
    std::vector<metadata::Command> commands;
    image.ForEachTopic([&](const metadata::TopicPtr& each) {
      if ((topic.empty() || each->name == topic) && std::ranges::any_of(each->partitions, &metadata::Partition::pinned))
        commands.emplace_back(metadata::UnpinTopic{each->id});
    });
    return commands;
  };
  controller::PlanAndPropose(context_, metadata_, std::move(plan), timeout, std::move(done));
}

void Balancer::AddReplicas(const std::string& topic, size_t replicas, const std::string& principal, Duration timeout,
                           Callback<Status> done) {
  auto plan = [this, topic, replicas, principal]() -> Commands {
    const metadata::MetadataImage& image = *context_.state().image;
    const auto found = TopicNamed(image, topic);
    if (!found.ok()) return found.error();
    const size_t asked = replicas != 0 ? replicas : static_cast<size_t>(context_.settings.default_replication_factor);
    const size_t wanted = planner::ReplicationFactorFor(asked, planner::NodesFor(image, **found), context_.settings);
    const auto moves = planner::PlanMoreReplicas(image, Condition(), options_, **found, wanted);
    if (!moves.ok()) return moves.error();
    controller::TopicShape after = controller::ShapeOf(**found);
    after.min_replicas = std::max(after.min_replicas, wanted);
    after.max_replicas = std::max(after.max_replicas, wanted);
    CHRONIK_RETURN_IF_ERROR(context_.topic_rules.Check(image, principal, found->get(), after));
    return planner::CommandsFor(image, *moves);
  };
  // After a restore the balancer adds replicas too, and its move may have come between the plan and its commit.
  controller::PlanAndPropose(context_, metadata_, plan, timeout,
                             [this, plan, timeout, done = std::move(done)](const Status& added) mutable {
                               if (added.ok() || added.error().code != ErrorCode::kNotController) return done(added);
                               controller::PlanAndPropose(context_, metadata_, plan, timeout, std::move(done));
                             });
}

}  // namespace chronik::balancer
