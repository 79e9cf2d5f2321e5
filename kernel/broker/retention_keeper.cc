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
constexpr std::chrono::seconds kAlignmentCheck{3};
constexpr std::chrono::seconds kPauseCheck{60};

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
  const bool written = context.settings.static_configs.contains(metadata::kBrokerCleanupPolicy);
  context.state().image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    if (written || topic->configs.contains(metadata::kDefaultPolicyConfig)) unaligned_.insert(topic->id);
  });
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

// A file without the key may be an outdated one, which must not expose compacted topics to retention.
bool RetentionKeeper::DefaultPolicyHolds() const {
  const controller::Context& context = controller_.context();
  return context.state().image->cluster_version() >= metadata::kDefaultPolicyVersion &&
         (context.settings.static_configs.contains(metadata::kBrokerCleanupPolicy) ||
          controller_.statuses().AllShare("topic_defaults.cleanup_policy"));
}

void RetentionKeeper::Review() {
  controller::Context& context = controller_.context();
  const metadata::ImagePtr image = context.state().image;
  const metadata::TopicSettings defaults = context.topic_defaults.For({}, *image);
  const WallTime now = context.shards.at(ShardId(0)).agreed_clock.Now(context.executor);
  const bool policy_holds = !unaligned_.empty() && DefaultPolicyHolds();
  std::vector<metadata::SetTopicConfigs> changes;
  std::erase_if(unsettled_, [&](const TopicId& id) {
    const metadata::TopicPtr topic = image->FindTopic(id);
    if (!topic) {
      unaligned_.erase(id);
      return true;
    }
    if (changes.size() == kGuardChangesPerRound) return false;
    metadata::SetTopicConfigs change{.id = id, .set = {}, .remove = {}};
    metadata::AddGuardChanges(*topic, defaults, change);
    if (controller_.metadata().leads()) metadata::AdvancePause(*topic, defaults, now, change);
    const bool aligns = policy_holds && unaligned_.contains(id);
    if (aligns) metadata::FollowDefaultPolicy(*topic, context.settings.static_configs, change);
    if (change.set.empty() && change.remove.empty()) {
      if (aligns) unaligned_.erase(id);
      return !metadata::IsPaused(topic->configs) && !unaligned_.contains(id);
    }
    if (const auto end = metadata::PauseEndOf(change.set)) {
      CHRONIK_LOG(kInfo) << "the restored topic '" << topic->name << "' is exempt from retention.ms until "
                         << FormatUtc(end->time_since_epoch().count());
    }
    changes.push_back(std::move(change));
    return false;
  });
  if (changes.empty() && unsettled_.empty()) return;
  if (changes.empty()) return ReviewIn(unaligned_.empty() ? kPauseCheck : kAlignmentCheck);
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
