// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/leader_returns.h"

#include <algorithm>
#include <utility>

namespace chronik::planner {

bool IsAwayFromHome(const metadata::MetadataImage& image, const metadata::Partition& partition, NodeId node) {
  return image.stretched() && image.DatacenterOf(node) != image.DatacenterOf(partition.replicas.front());
}

std::optional<Handover> ChooseSuccessor(const metadata::MetadataImage& image, const metadata::Partition& partition,
                                        NodeId self, const std::function<bool(NodeId)>& is_fit) {
  const auto in_maintenance = [&image](NodeId node) {
    const metadata::Broker* const broker = image.FindBroker(node);
    return broker != nullptr && broker->maintenance;
  };
  const auto can_lead = [&](NodeId node) {
    return node != self && partition.Votes(node) && !in_maintenance(node) && is_fit(node);
  };
  if (in_maintenance(self)) {
    const std::vector<NodeId> holders = partition.Holders();
    const auto other = std::ranges::find_if(holders, can_lead);
    return other == holders.end() ? std::nullopt : std::optional(Handover{partition.group, *other, true});
  }
  if (partition.moving()) return std::nullopt;
  const NodeId preferred = partition.replicas.front();
  const bool away = IsAwayFromHome(image, partition, self);
  const auto successor = std::ranges::find_if(partition.replicas, [&](NodeId node) {
    return (node == preferred || (away && !IsAwayFromHome(image, partition, node))) && can_lead(node);
  });
  if (successor == partition.replicas.end()) return std::nullopt;
  return Handover{partition.group, *successor, false, away};
}

Duration LeaderReturns::DelayAfter(uint32_t attempts) const {
  constexpr uint32_t kDoublingsMax = 16;
  const Duration longest = std::max<Duration>(kLongestDelay, delay_);
  return std::min(delay_ * (int64_t{1} << std::min(attempts, kDoublingsMax)), longest);
}

// An urgent handover has no delay before its first attempt, and does not count against the preferred replica.
std::vector<Handover> LeaderReturns::Due(const std::vector<Handover>& possible,
                                         const std::function<bool(GroupId)>& leads, Instant now) {
  ++round_;
  std::erase_if(kept_, [&](const auto& kept) { return now >= kept.second && !leads(kept.first); });
  std::vector<Handover> due;
  for (const Handover& handover : possible) {
    if (!handover.urgent && !handover.homeward && kept_.contains(handover.group)) continue;
    Wait& wait = waits_[handover.group];
    const bool fresh = std::exchange(wait.round, round_) != round_ - 1;
    if (fresh) wait.since = handover.urgent ? now - delay_ : now;
    if (now - wait.last_attempt >= kAttemptsRemembered) wait.attempts = 0;
    if (now - wait.since < DelayAfter(handover.urgent ? 0 : wait.attempts) || due.size() == kHandoversPerRound)
      continue;
    due.push_back(handover);
    wait.since = now;
    if (handover.urgent) continue;
    wait.last_attempt = now;
    ++wait.attempts;
  }
  std::erase_if(waits_, [&](const auto& entry) {
    const Wait& wait = entry.second;
    return wait.round != round_ && (wait.attempts == 0 || now - wait.last_attempt >= kAttemptsRemembered);
  });
  return due;
}

}  // namespace chronik::planner
