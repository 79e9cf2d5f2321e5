// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/throttles.h"

#include <algorithm>
#include <format>

#include "kernel/base/activity.h"
#include "kernel/base/gather.h"
#include "kernel/metadata/apply.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/replication_throttle.h"
#include "kernel/planner/config_plan.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kThrottleInterval{1};

metadata::ThrottledReplicas ThrottledIn(const metadata::Topic& topic, const char* config) {
  const auto text = topic.configs.find(config);
  if (text == topic.configs.end()) return {};
  return metadata::ParseThrottledReplicas(text->second).value_or(metadata::ThrottledReplicas{});
}

Status CheckDefaultMessageBytes(const metadata::ConfigMap& configs, size_t limit) {
  const auto text = configs.find("message.max.bytes");
  if (text == configs.end() || std::cmp_less_equal(metadata::ParseConfigInteger(text->second).value_or(0), limit))
    return {};
  return Error{ErrorCode::kInvalidConfig,
               std::format("message.max.bytes can be at most {}: the log store allows no more", limit)};
}

}  // namespace

// A throttle must be in place before the first bytes of a reassignment leave.
void Throttles::OnImage(const metadata::Effect* effect) {
  const auto* const moved = effect != nullptr ? std::get_if<metadata::PartitionsReassigned>(effect) : nullptr;
  const bool urgent = effect == nullptr || (moved != nullptr && moved->begun) ||
                      std::holds_alternative<metadata::ClusterSettingsChanged>(*effect);
  if (urgent && context_.settings.clustered()) timer_.Start(Duration(0), [this] { Update(); });
}

void Throttles::Update() {
  NameActivity("throttles");
  timer_.Start(kThrottleInterval, [this] { Update(); });
  if (std::exchange(seen_, context_.state().version()) == context_.state().version()) return;
  const metadata::MetadataImage& image = *context_.state().image;
  const uint64_t own_rate = context_.settings.recovery_bytes_per_second;
  replica::RecoveryRates rates;
  rates.send = {own_rate, metadata::ThrottledRate(image, context_.self(), metadata::kLeaderThrottledRate)};
  Senders senders;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) { AddTopic(*topic, rates, senders); });
  for (const metadata::Broker& broker : image.Brokers()) {
    const uint64_t shares = std::max<uint64_t>(senders[broker.id].size(), 1);
    const auto share = [shares](uint64_t rate) { return (rate + shares - 1) / shares; };
    const model::NodeUsage* const usage = usages_.UsageOf(broker.id);
    rates.receive[broker.id] = {share(usage != nullptr ? usage->recovery_bytes_per_second : own_rate),
                                share(metadata::ThrottledRate(image, broker.id, metadata::kFollowerThrottledRate))};
  }
  limits_.Set(std::move(rates));
}

void Throttles::AddTopic(const metadata::Topic& topic, replica::RecoveryRates& rates, Senders& senders) const {
  const metadata::ThrottledReplicas leaders = ThrottledIn(topic, metadata::kLeaderThrottledReplicas);
  const metadata::ThrottledReplicas followers = ThrottledIn(topic, metadata::kFollowerThrottledReplicas);
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const metadata::Partition& partition = topic.partitions[i];
    const PartitionId number(static_cast<int32_t>(i));
    const model::LeaderClaim* const claim = context_.state().leaders.winner(partition.group);
    // No topic config lists the replicas of a planned move, so the rates always apply to those.
    const bool planned = partition.moving() && partition.cause != metadata::MoveCause::kOperator;
    replica::RecoveryRates::Throttled throttled{planned || leaders.Contains(number, context_.self()), {}};
    for (const NodeId node : partition.replicas) {
      if (planned || followers.Contains(number, node)) throttled.followers.push_back(node);
      if (claim != nullptr && std::ranges::count(claim->in_sync, node, &ReplicaId::node) == 0)
        senders[node].insert(context_.state().leader(partition.group).leader);
    }
    if ((throttled.leader || !throttled.followers.empty()) && planner::IsHeldBy(partition, context_.self()))
      rates.throttled_groups[partition.group] = std::move(throttled);
  }
}

void Throttles::ChangeBrokerConfigs(std::vector<model::BrokerConfigChange> changes, bool validate_only,
                                    Duration timeout, Callback<model::Errors> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (changes.empty()) return done({});
  metadata_.CatchUp([=, this, changes = std::move(changes), done = std::move(done)](const Status& caught_up) mutable {
    GatherAll(changes.size(), std::move(done), [&](size_t i, Callback<std::optional<Error>> slot) {
      if (!caught_up.ok()) return slot(caught_up.error());
      ChangeBrokerConfig(changes[i], validate_only, timeout, std::move(slot));
    });
  });
}

void Throttles::ChangeBrokerConfig(const model::BrokerConfigChange& change, bool validate_only, Duration timeout,
                                   Callback<std::optional<Error>> done) {
  const auto planned = planner::PlanBrokerConfigs(*metadata_.image(), change, context_.settings);
  if (!planned.ok()) return done(planned.error());
  const std::optional<metadata::SetBrokerConfigs>& command = *planned;
  if (!command) return done(std::nullopt);
  const Status fits = CheckDefaultMessageBytes(command->set, context_.topic_defaults.entry_bytes_max);
  if (!fits.ok()) return done(fits.error());
  const auto applied = metadata::Apply(*metadata_.image(), *command);
  if (!applied.ok()) return done(applied.error());
  context_.topic_rules.CheckDefaults(
      {change.principal, applied->image, validate_only},
      [this, command = *command, validate_only, timeout, done = std::move(done)](const Status& allowed) mutable {
        if (!allowed.ok() || validate_only) return done(ErrorOf(allowed));
        metadata_.Propose(command, timeout, ToError<metadata::Effect>(std::move(done)));
      });
}

}  // namespace chronik::controller
