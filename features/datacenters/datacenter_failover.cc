// SPDX-License-Identifier: Apache-2.0
#include "features/datacenters/datacenter_failover.h"

#include <algorithm>
#include <format>
#include <iterator>
#include <utility>

#include "features/datacenters/pure/failover.h"
#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/cluster/rpc.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/raft/quorum.h"

namespace chronik::datacenters {
namespace {

constexpr std::chrono::milliseconds kFailoverRoundPause{200};

std::vector<NodeId> GivenUpBy(const metadata::SetPrimaryDatacenter& command) {
  std::vector<NodeId> nodes;
  std::ranges::transform(command.given_up, std::back_inserter(nodes), &ReplicaId::node);
  return nodes;
}

}  // namespace

DatacenterFailover::DatacenterFailover(controller::Context& context, controller::MetadataClient& metadata,
                                       controller::ForcedRecovery& recovery, const LagExchange& lags)
    : context_(context), metadata_(metadata), recovery_(recovery), lags_(lags), timer_(context.executor) {}

std::set<NodeId> DatacenterFailover::Survivors() const {
  std::set<NodeId> survivors;
  for (const metadata::Broker& broker : metadata_.image()->Brokers()) {
    if (!broker.given_up && recovery_.IsPresent(broker.id)) survivors.insert(broker.id);
  }
  return survivors;
}

// Repeating a failover that gives up nobody else is harmless.
bool DatacenterFailover::IsNeeded(const metadata::SetPrimaryDatacenter& command,
                                  const std::set<NodeId>& survivors) const {
  const metadata::MetadataImage& image = *metadata_.image();
  bool needed =
      planner::LacksMajority(image.metadata_voters(), survivors) ||
      std::ranges::all_of(command.given_up, [&image](ReplicaId lost) { return image.IsGivenUp(lost.node()); }) ||
      !raft::QuorumHolds(metadata_.raft()->configuration(),
                         [&](ReplicaId voter) { return survivors.contains(voter.node()); });
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      needed = needed || planner::LacksMajority(partition.Voters(), survivors) ||
               planner::LacksMajority(partition.PreviousVoters(), survivors);
    }
  });
  return needed;
}

std::string DatacenterFailover::Preview(const metadata::SetPrimaryDatacenter& command) const {
  const metadata::MetadataImage& image = *metadata_.image();
  std::string loss = "Records that only they hold are lost, though they were acknowledged; how many is not known here";
  if (const std::optional<Duration> lag = lags_.LagOf(std::string(image.DatacenterOf(context_.self())))) {
    loss = std::format("Records of at most the last {} s are lost, though they were acknowledged",
                       std::chrono::ceil<std::chrono::seconds>(*lag).count());
  }
  return std::format(
      "nodes {} are not connected and would be given up, and datacenter '{}' would be the primary. {}. Make sure that "
      "no client still reaches those nodes. To do it, say accept_loss (--accept-loss)",
      membership::ListOf(GivenUpBy(command)), command.primary, loss);
}

void DatacenterFailover::FailOver(bool accept_loss, Duration timeout, Done done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (context_.stopping() || metadata_.raft() == nullptr) return done(controller::ShuttingDown());
  if (attempt_) return done(Error{ErrorCode::kOverloaded, "a failover is under way"});
  std::set<NodeId> survivors = Survivors();
  const auto command = planner::PlanFailover(*metadata_.image(), survivors, context_.self());
  if (!command.ok()) return done(command.error());
  if (!IsNeeded(*command, survivors)) {
    return done(
        Error{ErrorCode::kElectionNotNeeded,
              "the connected nodes have a majority of the metadata and of every partition, and go on by themselves"});
  }
  if (!accept_loss) return done(Error{ErrorCode::kInvalidArgument, Preview(*command)});
  CHRONIK_LOG(kWarn) << "failover: an operator gives up nodes " << membership::ListOf(GivenUpBy(*command));
  attempt_ = Attempt{std::move(survivors), command->given_up, context_.executor.Now() + timeout, std::move(done)};
  Round();
}

void DatacenterFailover::Stop() {
  timer_.Cancel();
  if (attempt_) Finish(controller::ShuttingDown());
}

void DatacenterFailover::Finish(Result<model::FailoverReport> outcome) {
  Done done = std::move(attempt_->done);
  attempt_.reset();
  done(std::move(outcome));
}

void DatacenterFailover::RoundLater(const std::string& waiting_for) {
  if (!attempt_) return;
  if (context_.executor.Now() < attempt_->deadline) return timer_.Start(kFailoverRoundPause, [this] { Round(); });
  Finish(Error{ErrorCode::kTimedOut, "the failover is not finished: it waits for " + waiting_for});
}

void DatacenterFailover::UpdateSurvivors() {
  attempt_->survivors = planner::SurvivorsNow(*metadata_.image(), attempt_->survivors, attempt_->lost);
}

void DatacenterFailover::Round() {
  UpdateSurvivors();
  const std::set<NodeId>& survivors = attempt_->survivors;
  if (!survivors.contains(metadata_.leader()))
    return AskForLogEnds({{kMetaGroup, {survivors.begin(), survivors.end()}}});
  if (!attempt_->committed) return Commit();
  if (!context_.serving()) return RoundLater("this node to start");
  Candidates candidates = WithoutLeader();
  if (candidates.empty()) return Finish(attempt_->report);
  AskForLogEnds(std::move(candidates));
}

// The recovered metadata may know brokers that this node did not, so the command is planned after catching up.
void DatacenterFailover::Commit() {
  const Duration timeout = context_.settings.rpc_timeout;
  metadata_.CatchUp(
      [this, timeout](const Status& caught_up) {
        if (!attempt_ || !caught_up.ok()) return RoundLater("a leader of the metadata");
        UpdateSurvivors();
        const auto command = planner::PlanFailover(*metadata_.image(), attempt_->survivors, context_.self());
        if (!command.ok()) return Finish(command.error());
        attempt_->report.primary = command->primary;
        attempt_->report.given_up = GivenUpBy(*command);
        metadata_.Propose(*command, timeout, [this](const Result<metadata::Effect>& effect) {
          if (!attempt_ || !effect.ok()) return RoundLater("a leader of the metadata");
          attempt_->committed = true;
          timer_.Start(Duration(0), [this] { Round(); });
        });
      },
      timeout);
}

DatacenterFailover::Candidates DatacenterFailover::WithoutLeader() {
  Candidates candidates;
  attempt_->report.lost = 0;
  metadata_.image()->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      // A leader that has lost its majority claims the partition until it steps down. The end of the move that step 2
      // began proves that the group commits again.
      const bool in_doubt = planner::LacksMajority(partition.PreviousVoters(), attempt_->survivors);
      if (!in_doubt && attempt_->survivors.contains(context_.state().leader(partition.group).leader)) continue;
      std::vector<NodeId> holders = partition.Holders();
      std::erase_if(holders, [this](NodeId node) { return !attempt_->survivors.contains(node); });
      attempt_->report.lost += holders.empty() ? 1 : 0;
      if (!holders.empty()) candidates[partition.group] = std::move(holders);
    }
  });
  return candidates;
}

void DatacenterFailover::AskForLogEnds(Candidates candidates) {
  const std::vector<NodeId> survivors(attempt_->survivors.begin(), attempt_->survivors.end());
  std::map<NodeId, std::vector<GroupId>> groups;
  for (const auto& [group, holders] : candidates) {
    for (const NodeId holder : holders) groups[holder].push_back(group);
  }
  auto on_answers = [this, candidates = std::move(candidates)](const std::vector<LogEnds>& answers) {
    if (attempt_) Recover(candidates, answers);
  };
  GatherAll<LogEnds>(survivors.size(), std::move(on_answers), [&](size_t i, Callback<LogEnds> slot) {
    Callback<Result<cluster::LogEndsResponse>> put = [slot = std::move(slot)](const auto& response) mutable {
      slot(response.ok() ? LogEnds(*response) : std::nullopt);
    };
    const cluster::FailoverRequest request{groups[survivors[i]], survivors};
    if (survivors[i] == context_.self()) return recovery_.ReportLogEnds(request, std::move(put));
    cluster::Call(context_.calls, survivors[i], cluster::Method::kLogEnds, request, context_.settings.rpc_timeout,
                  std::move(put));
  });
}

// A group waits until all of its survivors have answered: the silent one may have more, or may have been recovered.
void DatacenterFailover::Recover(const Candidates& candidates, const std::vector<LogEnds>& answers) {
  const std::vector<NodeId> survivors(attempt_->survivors.begin(), attempt_->survivors.end());
  std::map<NodeId, std::vector<GroupId>> chosen;
  std::set<NodeId> silent;
  for (const auto& [group, holders] : candidates) {
    std::map<NodeId, raft::EntryId> ends;
    bool complete = true;
    for (const NodeId holder : holders) {
      const LogEnds& answer = answers[static_cast<size_t>(std::ranges::find(survivors, holder) - survivors.begin())];
      if (answer && answer->ends.contains(group)) {
        ends[holder] = {answer->ends.at(group).index, answer->ends.at(group).term};
      } else if (!answer || std::ranges::count(answer->failed, group) == 0) {
        complete = false;
        silent.insert(holder);
      }
    }
    if (const auto best = planner::ChooseSurvivor(ends, holders); best && complete) chosen[*best].push_back(group);
  }
  const bool partitions = !candidates.contains(kMetaGroup);
  std::string waiting_for =
      partitions ? std::format("{} partitions to get a leader", candidates.size()) : "a leader of the metadata";
  if (!silent.empty()) waiting_for = "the replicas on nodes " + membership::ListOf({silent.begin(), silent.end()});
  for (const auto& [node, groups] : chosen) {
    const cluster::FailoverRequest request{groups, survivors};
    if (node == context_.self()) {
      recovery_.RecoverGroups(request);
    } else {
      context_.calls.Notify(node, cluster::Topic::kRecoverGroups, cluster::Encode(request));
    }
  }
  RoundLater(waiting_for);
}

}  // namespace chronik::datacenters
