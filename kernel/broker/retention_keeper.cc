// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/retention_keeper.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/base/utc_time.h"
#include "kernel/controller/main/controller.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/retention_guard.h"

namespace chronik::broker {
namespace {

constexpr size_t kGuardChangesPerRound = 100;
constexpr std::chrono::seconds kGuardChangeTimeout{3};
constexpr std::chrono::seconds kGuardRetry{1};
constexpr std::chrono::minutes kPauseCheck{1};

metadata::TopicPtr TopicWithNewConfigs(const metadata::Effect* effect) {
  if (const auto* const created = std::get_if<metadata::TopicCreated>(effect)) return created->topic;
  const auto* const changed = std::get_if<metadata::TopicConfigsChanged>(effect);
  return changed != nullptr ? changed->topic : nullptr;
}

}  // namespace

RetentionKeeper::RetentionKeeper(BrokerNode& node)
    : controller_(node.controller()), timer_(controller_.context().executor) {}

void RetentionKeeper::OnServing() {
  const controller::Context& context = controller_.context();
  if (context.settings.static_configs.contains(metadata::kBrokerCleanupPolicy))
    context.state().image->ForEachTopic([this](const metadata::TopicPtr& topic) { unaligned_.insert(topic->id); });
  OnImage(*context.state().image, nullptr);
}

void RetentionKeeper::OnImage(const metadata::MetadataImage& image, const metadata::Effect* effect) {
  bool found = false;
  const auto note = [&](const metadata::TopicPtr& topic) {
    if (!topic || !(metadata::IsGuarded(*topic) || unaligned_.contains(topic->id))) return;
    unsettled_.insert(topic->id);
    found = true;
  };
  const bool concerns_all = effect == nullptr || std::holds_alternative<metadata::ClusterSettingsChanged>(*effect);
  concerns_all ? image.ForEachTopic(note) : note(TopicWithNewConfigs(effect));
  if (found) ReviewIn(Duration(0));
}

void RetentionKeeper::ReviewIn(Duration delay) {
  if (!proposing_ && !controller_.context().stopping()) timer_.Start(delay, [this] { Review(); });
}

void RetentionKeeper::Review() {
  controller::Context& context = controller_.context();
  const metadata::ImagePtr image = context.state().image;
  const metadata::TopicSettings defaults = context.topic_defaults.For({}, *image);
  const WallTime now = context.shards.at(ShardId(0)).agreed_clock.Now(context.executor);
  std::vector<metadata::SetTopicConfigs> changes;
  std::erase_if(unsettled_, [&](const TopicId& id) {
    const metadata::TopicPtr topic = image->FindTopic(id);
    if (!topic) return true;
    if (changes.size() == kGuardChangesPerRound) return false;
    metadata::SetTopicConfigs change{.id = id, .set = {}, .remove = {}};
    metadata::AddGuardChanges(*topic, defaults, change);
    if (controller_.metadata().leads()) metadata::AdvancePause(*topic, defaults, now, change);
    const bool aligns = image->cluster_version() >= metadata::kDefaultPolicyVersion && unaligned_.contains(id);
    if (aligns) metadata::FollowDefaultPolicy(*topic, context.settings.static_configs, change);
    if (change.set.empty() && change.remove.empty()) {
      if (aligns) unaligned_.erase(id);
      return !metadata::IsPaused(topic->configs);
    }
    if (const auto end = metadata::PauseEndOf(change.set)) {
      CHRONIK_LOG(kInfo) << "the restored topic '" << topic->name << "' is exempt from retention.ms until "
                         << FormatUtc(end->time_since_epoch().count());
    }
    changes.push_back(std::move(change));
    return false;
  });
  if (changes.empty()) return unsettled_.empty() ? void() : ReviewIn(kPauseCheck);
  proposing_ = true;
  const auto go_on = [this](const model::Errors& errors) {
    proposing_ = false;
    const bool failed = std::ranges::any_of(errors, [](const auto& error) { return error.has_value(); });
    ReviewIn(failed ? kGuardRetry : Duration(0));
  };
  GatherAll<std::optional<Error>>(changes.size(), go_on, [&](size_t i, auto slot) {
    controller_.metadata().Propose(changes[i], kGuardChangeTimeout, ToError<metadata::Effect>(std::move(slot)));
  });
}

}  // namespace chronik::broker
