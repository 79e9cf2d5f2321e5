// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/stores/store_mover.h"

#include <format>
#include <numeric>

#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/base/scan.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kReplanDelay{200};
constexpr std::chrono::seconds kReplanInterval{5};
constexpr std::chrono::seconds kMoveRetryPause{10};
constexpr std::chrono::seconds kMoveLagInterval{15};
constexpr std::chrono::minutes kStayAfterMove{1};

// Moves `replicas` into the reports of their stores, a slice in each task.
void ListReplicas(const Context& context, std::map<GroupId, partition::PartitionManager::OpenReplica> replicas,
                  model::StoreReports reports, Callback<model::StoreReports> done) {
  for (size_t i = 0; i < kSliceItems && !replicas.empty(); ++i) {
    auto& replica = replicas.begin()->second;
    if (context.stores.plain() && !metadata::IsInternalTopic(replica.topic)) ++reports.front().assigned;
    reports[replica.resident.store].replicas.push_back(
        {std::move(replica.topic), replica.partition, replica.resident.bytes});
    replicas.erase(replicas.begin());
  }
  if (replicas.empty()) {
    std::erase_if(reports, [](const model::StoreReport& store) {
      return store.state == model::StoreState::kMissing && store.assigned == 0;
    });
    return done(std::move(reports));
  }
  ++CurrentActivity().slices;
  context.executor.Post(
      [&context, replicas = std::move(replicas), reports = std::move(reports), done = std::move(done)]() mutable {
        ListReplicas(context, std::move(replicas), std::move(reports), std::move(done));
      });
}

}  // namespace

bool MayRebalance(const Context& context) {
  return context.settings.balancer.mode == model::BalancerOptions::Mode::kFull &&
         !context.state().image->balancer_paused();
}

void StoreMover::Wake() {
  if (!context_.serving() || !context_.stores.loaded() || std::exchange(woken_, true)) return;
  timer_.Start(kReplanDelay, [this] {
    NameActivity("store_mover");
    context_.stores.Refresh([this] {
      if (context_.serving()) Survey([this](const Replicas& replicas) { Replan(replicas); });
    });
  });
}

void StoreMover::Survey(Callback<Replicas> done) {
  const auto all = std::make_shared<Replicas>();
  auto join = [this, all, done = std::move(done)](const std::vector<Status>&) mutable {
    const auto has_moved = [this](const auto& one) {
      return one.second.resident.store != context_.stores.HomeOf(one.first);
    };
    if (!context_.stores.plain()) std::erase_if(*all, has_moved);
    done(std::move(*all));
  };
  GatherAll<Status>(managers_.size(), std::move(join), [&](size_t i, Callback<Status> slot) {
    SurveyShard(ShardId(i), GroupId{}, *all, std::move(slot));
  });
}

void StoreMover::SurveyShard(ShardId shard, GroupId first, Replicas& all, Callback<Status> done) {
  using Part = std::vector<partition::PartitionManager::OpenReplica>;
  auto add = [this, shard, &all, done = std::move(done)](Part part) mutable {
    GroupId last;
    for (auto& replica : part) {
      last = replica.resident.group;
      all.emplace(last, std::move(replica));
    }
    if (part.size() < kSliceItems) return done({});
    ++CurrentActivity().slices;
    SurveyShard(shard, last + 1, all, std::move(done));
  };
  CallOn<Part>(
      context_.shards.at(shard).executor, context_.executor, std::move(add),
      [&manager = *managers_[shard.value], first](auto answer) { answer(manager.Survey(first, kSliceItems)); });
}

stores::MovePlan StoreMover::Plan(const Replicas& replicas) const {
  std::vector<stores::Resident> residents;
  for (const auto& [group, replica] : replicas) {
    if (!context_.stores.loaded()) break;
    stores::Resident& resident = residents.emplace_back(replica.resident);
    resident.need = context_.stores.Complete(group, resident.need);
    // Plugins may share a quota that no figure shows. Moving back and forth would then use up all the room that each
    // move frees.
    if (!resident.need.pin && arrivals_.contains(group)) resident.need.pin = resident.store;
    if (!current_ || current_->group != group) continue;
    resident.moving_to = current_->to.index();
    resident.copied_bytes = std::min<uint64_t>(current_->copied_bytes, resident.bytes);
  }
  return stores::Placement(context_.stores.Candidates(), context_.settings.balancer.disk_high_percent)
      .Plan(std::move(residents), MayRebalance(context_));
}

void StoreMover::Replan(const Replicas& replicas) {
  using enum stores::StoreSet::Fate;
  if (!context_.serving()) return;
  woken_ = false;
  timer_.Start(kReplanInterval, [this] { Wake(); });
  context_.stores.Sweep([&](GroupId group) {
    if (replicas.contains(group)) return replicas.at(group).running ? kRunning : kUnknown;
    // The log of the member that was given up may take the room that its successor waits for.
    if (intake_.LacksRoom(group) && context_.state().HasLiveLeader(group)) return kObsolete;
    return planner::FindStrayGroups(*context_.state().image, {group}, context_.self()).obsolete.empty() ? kUnknown
                                                                                                        : kObsolete;
  });
  std::erase_if(arrivals_, [this](const auto& one) { return context_.executor.Now() - one.second >= kStayAfterMove; });
  const stores::MovePlan plan = Plan(replicas);
  blocked_ = std::reduce(plan.blocked.begin(), plan.blocked.end());
  queue_ = {plan.moves.begin(), plan.moves.end()};
  std::erase_if(failures_, [this](const auto& failed) {
    return std::ranges::count(queue_, failed.first, &stores::MovePlan::Move::group) == 0;
  });
  if (!current_) return MoveNext();
  current_->bytes_per_second = Rate();
  const bool wanted =
      !queue_.empty() && queue_.front().group == current_->group && queue_.front().to == current_->to.index();
  if (!replicas.contains(current_->group)) return;
  if (wanted) {
    intake_.ReserveForMove({queue_.front().to, queue_.front().bytes});
  } else {
    current_->cancelled = true;
  }
  WatchLag(replicas.at(current_->group));
}

void StoreMover::WatchLag(const Replicas::mapped_type& replica) {
  Lag now{context_.executor.Now(), replica.end.value - current_->copied_offset};
  if (lag_ && now.time - lag_->time < kMoveLagInterval) return;
  if (lag_ && now.offsets >= lag_->offsets)
    now.complaint = std::format("the move of {}-{} does not catch up, and holds up later ones; see {}", replica.topic,
                                replica.partition.value, metadata::kStoreMoveRate);
  lag_ = std::move(now);
}

uint64_t StoreMover::Rate() const {
  const auto dynamic = metadata::DynamicInteger(*context_.state().image, context_.self(), metadata::kStoreMoveRate);
  return dynamic ? std::max<uint64_t>(static_cast<uint64_t>(*dynamic), 1) : context_.settings.recovery_bytes_per_second;
}

void StoreMover::MoveNext() {
  for (; !queue_.empty() && !current_; queue_.pop_front()) {
    const auto [group, to, bytes] = queue_.front();
    const stores::StoreSet::Member& target = context_.stores.members()[to];
    const bool rests =
        failures_.contains(group) && context_.executor.Now() - failures_.at(group).time < kMoveRetryPause;
    if (rests || target.state != model::StoreState::kOnline || !context_.stores.BeginCopy(to, group)) continue;
    current_ = std::make_shared<partition::MoveOrder>(group, *target.store);
    intake_.ReserveForMove({to, bytes});
    current_->bytes_per_second = Rate();
    const partition::ShardState& shard = context_.shards.of(group);
    CallOn<Status>(
        shard.executor, context_.executor, [this](const Status& status) { OnMoved(status); },
        [&manager = *managers_[shard.id.value], order = current_](auto answer) {
          manager.Move(order, std::move(answer));
        });
  }
}

void StoreMover::OnMoved(const Status& status) {
  const auto order = std::exchange(current_, nullptr);
  lag_.reset();
  intake_.ReserveForMove({});
  context_.stores.Release(order->to.index(), order->group);
  if (!context_.serving()) return;
  const metadata::MetadataImage& image = *context_.state().image;
  if (const auto place = image.FindGroup(order->group)) {
    const std::string what = std::format("the move of {}-{} to store '{}'", image.FindTopic(place->topic)->name,
                                         place->partition.value, order->to.options().name);
    if (status.ok()) {
      arrivals_[order->group] = context_.executor.Now();
      CHRONIK_LOG(kInfo) << what << " is done: " << order->copied_bytes.load() << " bytes";
    } else if (status.error().code != ErrorCode::kShuttingDown) {
      failures_[order->group] = {context_.executor.Now(), what + " fails: " + status.error().message};
    }
  }
  Wake();
  MoveNext();
}

std::string StoreMover::obstacle() const {
  if (lag_ && !lag_->complaint.empty()) return lag_->complaint;
  if (!failures_.empty()) return failures_.begin()->second.message;
  return blocked_ == 0 ? ""
                       : std::format(
                             "{} replicas should move, but no store of their class takes them; it is short of room, "
                             "offline, or has set aside a log of that group",
                             blocked_);
}

void StoreMover::Describe(Callback<model::StoreReports> done) {
  Survey([this, done = std::move(done)](Replicas replicas) mutable {
    const stores::StoreSet& set = context_.stores;
    const stores::MovePlan plan = Plan(replicas);
    model::StoreReports reports;
    for (const stores::StoreSet::Member& member : set.members()) {
      const stores::StoreOptions options = member.store ? member.store->options() : stores::StoreOptions{};
      reports.push_back({member.name, options.storage_class, options.plugin, options.directory, member.state,
                         member.detail, set.loaded() && set.catalog().at(member.name).draining,
                         set.plain() && options.space ? options.space() : member.space,
                         set.CountReplicas(reports.size()), plan.blocked[reports.size()]});
      if (member.store) reports.back().waiting = member.store->catch_up_room().paused().size();
      if (set.loaded()) reports.back().set_aside = set.catalog().at(member.name).set_aside.size();
    }
    intake_.CountWaiting(reports);
    if (set.plain()) reports.front().replicas.reserve(replicas.size());
    for (const auto& [group, to, bytes] : plan.moves) {
      const auto& replica = replicas.at(group);
      const bool begun = current_ && current_->group == group;
      reports[to].replicas.push_back(
          {replica.topic, replica.partition, begun ? current_->copied_bytes.load() : 0, true,
           std::max<int64_t>(0, replica.end.value - (begun ? current_->copied_offset.load() : 0))});
    }
    // A replica is closed for the last step of its move, and until it has opened again.
    const metadata::MetadataImage& image = *context_.state().image;
    for (size_t i = 0; i < reports.size(); ++i) {
      for (const auto& [group, topic_id] : set.members()[i].replicas) {
        const auto place = replicas.contains(group) ? std::nullopt : image.FindGroup(group);
        if (!place) continue;
        const std::string& topic = image.FindTopic(place->topic)->name;
        reports[i].replicas.push_back({topic, place->partition});
        if (current_ && current_->group == group && current_->to.index() != i)
          reports[current_->to.index()].replicas.push_back({topic, place->partition, current_->copied_bytes, true});
      }
    }
    ListReplicas(context_, std::move(replicas), std::move(reports), std::move(done));
  });
}

}  // namespace chronik::controller
