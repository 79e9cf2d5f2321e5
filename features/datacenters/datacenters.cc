// SPDX-License-Identifier: Apache-2.0
#include "features/datacenters/datacenters.h"

#include <algorithm>
#include <vector>

#include "kernel/base/activity.h"
#include "kernel/base/log.h"
#include "kernel/config/datacenter_options.h"
#include "kernel/controller/main/controller.h"
#include "kernel/controller/membership/proposals.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/planner/leader_returns.h"
#include "kernel/planner/moves.h"

namespace chronik::datacenters {
namespace {

constexpr std::chrono::seconds kDatacenterInterval{1};
constexpr std::chrono::milliseconds kDelayAfterChange{50};
constexpr std::chrono::seconds kDatacenterProposalTimeout{5};

const char* StateOf(const planner::DatacenterPlan& plan, const model::DatacentersReport& report,
                    bool voters_as_planned) {
  if (report.primary.empty()) return "forming";
  if (plan.misplaced > plan.blocked || plan.stretch || !voters_as_planned) return "moving";
  return plan.obstacles.empty() ? "steady" : "blocked";
}

}  // namespace

Datacenters::Datacenters(broker::BrokerNode& node)
    : context_(node.controller().context()),
      metadata_(node.controller().metadata()),
      nodes_(node.controller().nodes()),
      lags_(context_),
      failover_(context_, metadata_, node.controller().recovery(), lags_),
      options_(context_.settings.datacenters),
      timer_(context_.executor) {}

void Datacenters::Stop() {
  lags_.Stop();
  timer_.Cancel();
  failover_.Stop();
}

void Datacenters::OnImage(const metadata::MetadataImage& /*image*/, const metadata::Effect* effect) {
  lags_.OnImage();
  const bool urgent = !timer_.pending() || effect == nullptr ||
                      std::holds_alternative<metadata::DatacentersChanged>(*effect) ||
                      (metadata_.leads() && std::holds_alternative<metadata::PartitionsReassigned>(*effect));
  if (enabled() && urgent && !std::exchange(due_soon_, true)) timer_.Start(kDelayAfterChange, [this] { Tick(); });
}

void Datacenters::Tick() {
  NameActivity("datacenters");
  due_soon_ = false;
  timer_.Start(kDatacenterInterval, [this] { Tick(); });
  for (const NodeId node : context_.AliveNodes())
    last_contacts_[std::string(context_.state().image->DatacenterOf(node))] = context_.executor.Now();
  Register();
  if (metadata_.leads() && !proposing_) Step();
}

bool Datacenters::NeedsRegistration() const {
  const metadata::MetadataImage& image = *context_.state().image;
  const metadata::Broker* const self = image.FindBroker(context_.self());
  if (options_.local.empty() || self == nullptr) return false;
  return self->datacenter != options_.local || self->wanted_mode != options_.mode;
}

void Datacenters::Register() {
  if (!NeedsRegistration() || std::exchange(registering_, true)) return;
  const metadata::Broker& self = *context_.state().image->FindBroker(context_.self());
  if (!options_.mode_is_named && (self.datacenter.empty() || self.wanted_mode != options_.mode))
    return context_.environment.on_fatal({ErrorCode::kConfig, config::kModeIsNotNamed});
  const metadata::SetBrokerDatacenter command{context_.self(), options_.local, options_.mode};
  metadata_.Propose(command, kDatacenterProposalTimeout, [this](const Result<metadata::Effect>& effect) {
    registering_ = false;
    if (!effect.ok() && effect.error().code == ErrorCode::kConfig) context_.environment.on_fatal(effect.error());
  });
}

const planner::DatacenterPlan& Datacenters::Plan() {
  const planner::ClusterCondition condition = nodes_.Condition();
  Inputs inputs{context_.state().version(), condition.nodes};
  if (std::exchange(planned_for_, inputs) != inputs)
    plan_ = planner::PlanDatacenters(*context_.state().image, condition, options_, context_.settings.balancer);
  return plan_;
}

void Datacenters::Step() {
  const planner::DatacenterPlan& plan = Plan();
  if (plan.blocked > 0 && plan.moves.empty()) planned_for_.reset();  // a disk may have room later
  std::vector<metadata::Command> commands = planner::CommandsFor(*context_.state().image, plan.moves);
  if (!plan.moves.empty())
    CHRONIK_LOG(kInfo) << "datacenters: moving " << plan.moves.size() << " of " << plan.misplaced << " partitions";
  if (plan.voters) {
    CHRONIK_LOG(kInfo) << "datacenters: nodes " << membership::ListOf(plan.voters->voters)
                       << " are to vote on the metadata";
    commands.emplace_back(*plan.voters);
  }
  if (plan.stretch) {
    CHRONIK_LOG(kInfo) << "datacenters: the replication mode becomes " << NameOf(plan.stretch->mode);
    commands.emplace_back(*plan.stretch);
  }
  if (commands.empty()) return;
  proposing_ = true;
  controller::ProposeAll(metadata_, commands, kDatacenterProposalTimeout,
                         [this](const Status&) { proposing_ = false; });
}

void Datacenters::DescribeEach(model::DatacentersReport& report) const {
  const controller::ClusterState& state = context_.state();
  const metadata::MetadataImage& image = *metadata_.image();
  std::map<std::string, model::DatacenterReport, std::less<>> by_name;
  for (const metadata::Broker& broker : image.Brokers()) {
    if (broker.datacenter.empty()) continue;
    model::DatacenterReport& datacenter = by_name[broker.datacenter];
    datacenter.nodes.push_back(broker.id);
    if (state.IsAlive(broker.id)) datacenter.connected.push_back(broker.id);
    if (broker.given_up) datacenter.given_up.push_back(broker.id);
  }
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      const NodeId leader = state.leader(partition.group).leader;
      if (const auto where = by_name.find(image.DatacenterOf(leader)); where != by_name.end()) ++where->second.leaders;
      report.led_away += planner::IsAwayFromHome(image, partition, leader) ? 1 : 0;
    }
  });
  for (auto& [name, datacenter] : by_name) {
    datacenter.name = name;
    datacenter.lag = lags_.LagOf(name);
    if (!datacenter.connected.empty()) {
      datacenter.silent_for = Duration(0);
    } else if (const auto contact = last_contacts_.find(name); contact != last_contacts_.end()) {
      datacenter.silent_for = context_.executor.Now() - contact->second;
    }
    report.datacenters.push_back(std::move(datacenter));
  }
}

model::DatacentersReport Datacenters::Describe() {
  model::DatacentersReport report;
  if (!enabled()) return report;
  const metadata::MetadataImage& image = *metadata_.image();
  report.local = options_.local.empty() ? image.DatacenterOf(context_.self()) : options_.local;
  report.primary = image.primary_datacenter();
  report.mode = image.stretched() ? image.replication_mode() : options_.mode;
  DescribeEach(report);
  const raft::RaftGroup* const raft = metadata_.raft();
  if (!context_.serving() || raft == nullptr) {
    report.state = "starting";
    return report;
  }
  const planner::DatacenterPlan& plan = Plan();
  const bool voters_as_planned =
      !plan.voters &&
      std::ranges::is_permutation(raft->configuration().voters, image.metadata_voters(), {}, &ReplicaId::node);
  report.state = StateOf(plan, report, voters_as_planned);
  report.misplaced = plan.misplaced;
  report.obstacles = plan.obstacles;
  return report;
}

void Datacenters::Switch(const std::string& primary, Duration timeout, Callback<Status> done) {
  auto plan = [this, primary]() -> controller::Commands {
    CHRONIK_RETURN_IF_ERROR(planner::CheckSwitch(*context_.state().image, nodes_.Condition(), primary));
    return std::vector<metadata::Command>{metadata::SetPrimaryDatacenter{primary, {}}};
  };
  controller::PlanAndPropose(context_, metadata_, std::move(plan), timeout, std::move(done));
}

}  // namespace chronik::datacenters
