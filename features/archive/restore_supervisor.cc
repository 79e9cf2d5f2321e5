// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore_supervisor.h"

#include <chrono>
#include <format>
#include <string>
#include <utility>

#include "features/archive/plan.h"
#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::undelete {
namespace {

constexpr std::chrono::milliseconds kRestoreInterval{100};
constexpr std::chrono::seconds kExpiryInterval{1};
constexpr std::chrono::seconds kCommandTimeout{3};
constexpr std::chrono::seconds kRestoreStuckAfter{10};  // longer than an election
constexpr size_t kCommandsPerRound = 100;

// A standalone node reports no usage.
planner::ClusterCondition ConditionOf(controller::Controller& controller) {
  const controller::Context& context = controller.context();
  planner::ClusterCondition condition = controller.nodes().ConditionForCreation();
  if (context.settings.clustered()) return condition;
  for (auto& store : context.stores.Candidates()) {
    if (context.stores.plain() && context.settings.disk_space) store.space = context.settings.disk_space();
    condition.usages[context.self()].storage.stores.push_back(
        {store.storage_class, stores::RoomOf(store.space), model::IsReadable(store.state), {}});
  }
  return condition;
}

bool HasWork(const metadata::MetadataImage& image) {
  return image.kept_topics().size() > 0 || !metadata::TopicsBeingRestored(image).empty();
}

}  // namespace

RestoreSupervisor::RestoreSupervisor(controller::Controller& controller, LeaderAgent& agent)
    : controller_(controller), context_(controller.context()), agent_(agent) {}

// Most changes need no look at all topics.
void RestoreSupervisor::OnImage(const metadata::MetadataImage& image, const metadata::Effect* effect) {
  const auto* const created = std::get_if<metadata::TopicCreated>(effect);
  const bool begins = created != nullptr && metadata::TopicLinkOf(created->topic->configs).restores();
  const bool has_work = effect == nullptr ? HasWork(image) : begins || image.kept_topics().size() > 0;
  if (!has_work || std::exchange(running_, true)) return;
  sound_at_ = context_.executor.Now();
  timer_.Start(Duration(0), [this] { Tick(); });
}

void RestoreSupervisor::Survey(bool refills, Callback<std::vector<RestoreProgress>> done) {
  const metadata::ImagePtr image = context_.state().image;
  const std::vector<metadata::TopicPtr> topics = metadata::TopicsBeingRestored(*image);
  const std::set<TopicId> allowed = refills ? std::exchange(with_room_, {}) : std::set<TopicId>();
  GatherAll<RestoreProgress>(topics.size(), std::move(done), [&](size_t i, Callback<RestoreProgress> slot) {
    auto judge = [this, refills, image, topic = topics[i], slot = std::move(slot)](const Reports& reports) mutable {
      if (!context_.serving()) return slot({topic->name, {}});
      const metadata::KeptTopicPtr source = metadata::RestoreSourceOf(*image, topic->configs);
      if (!source)
        return slot({.topic = topic->name,
                     .source = {},
                     .problem = "its source was deleted and not kept; delete this topic",
                     .done = false});
      RestoreProgress progress = JudgeRestore(*topic, *source, reports, ConditionOf(controller_), context_.settings);
      if (refills && progress.has_room) with_room_.insert(topic->id);
      if (!refills || !progress.done) return slot(std::move(progress));
      Finish(*topic, reports, std::move(progress), std::move(slot));
    };
    agent_.AskLeaders({allowed.contains(topics[i]->id) ? Order::Kind::kRefill : Order::Kind::kReport, topics[i]->id},
                      std::move(judge));
  });
}

// The groups come before the promotion, which lets them ask for their offsets.
void RestoreSupervisor::Finish(const metadata::Topic& topic, const Reports& reports, RestoreProgress progress,
                               Callback<RestoreProgress> done) {
  auto promote = [this, id = topic.id, progress = std::move(progress),
                  done = std::move(done)](const Result<GroupOffsets>& committed) mutable {
    progress.done = committed.ok();
    if (committed.ok()) {
      commands_.emplace_back(metadata::SetLinkPhase(id, metadata::LinkPhase::kPromoted));
    } else {
      progress.problem = "the offsets of its groups: " + committed.error().message;
    }
    done(std::move(progress));
  };
  if (!metadata::AwaitsGroupOffsets(topic)) return promote(GroupOffsets());
  Order order{Order::Kind::kRestoreOffsets, topic.id};
  for (size_t i = 0; i < topic.partitions.size(); ++i)
    order.ends[PartitionId(static_cast<int32_t>(i))] = reports.Of(topic.partitions[i].group).end;
  agent_.AskCoordinators(order, std::move(promote));
}

void RestoreSupervisor::Tick() {
  const metadata::MetadataImage& image = *context_.state().image;
  running_ = HasWork(image);
  if (!running_) return Report("");
  if (!controller_.metadata().leads()) return OnSurveyed({});
  const WallTime now = context_.shards.at(ShardId(0)).agreed_clock.Now(context_.executor);
  image.kept_topics().ForEach([&](const TopicId& id, const metadata::KeptTopicPtr& kept) {
    if (kept->expires_at > now || commands_.size() >= kCommandsPerRound || !metadata::CheckPurge(image, {id}).ok())
      return;
    CHRONIK_LOG(kInfo) << "the archive of the deleted topic '" << kept->name << "' has expired";
    commands_.emplace_back(metadata::PurgeTopic{id});
  });
  Survey(true, [this](const std::vector<RestoreProgress>& restores) { OnSurveyed(restores); });
}

// A command that fails comes up again in the next round.
void RestoreSupervisor::OnSurveyed(const std::vector<RestoreProgress>& restores) {
  if (!context_.serving()) return;
  std::string problem;
  for (const RestoreProgress& restore : restores) {
    if (restore.done) CHRONIK_LOG(kInfo) << "topic '" << restore.topic << "' is restored";
    if (!restore.problem.empty())
      problem = std::format("the restore of topic '{}': {}", restore.topic, restore.problem);
  }
  Report(problem);
  const std::vector<metadata::Command> commands = std::exchange(commands_, {});
  const auto rest = [this, idle = restores.empty()](const model::Errors&) {
    if (context_.serving()) timer_.Start(idle ? kExpiryInterval : kRestoreInterval, [this] { Tick(); });
  };
  GatherAll<std::optional<Error>>(commands.size(), rest, [&](size_t i, auto slot) {
    controller_.metadata().Propose(commands[i], kCommandTimeout, ToError<metadata::Effect>(std::move(slot)));
  });
}

void RestoreSupervisor::Report(const std::string& problem) {
  if (problem.empty()) sound_at_ = context_.executor.Now();
  const bool stuck = context_.executor.Now() - sound_at_ >= kRestoreStuckAfter;
  context_.archive_monitor.Report(sink::ArchiveMonitor::kRestoreSource, {.error = stuck ? problem : ""});
}

}  // namespace chronik::undelete
