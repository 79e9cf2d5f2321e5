// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/cluster_log.h"

#include <algorithm>
#include <format>
#include <sstream>
#include <utility>

#include "kernel/base/activity.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/planner/min_in_sync.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kLogInterval{1};
constexpr size_t kPartitionsNamedMax = 5;

std::string IsrOf(const model::LeaderClaim& claim) {
  std::vector<NodeId> nodes;
  for (const ReplicaId member : claim.in_sync) nodes.push_back(member.node());
  std::sort(nodes.begin(), nodes.end());
  return "ISR " + membership::ListOf(nodes);
}

}  // namespace

void ClusterLog::Start() {
  if (context_.settings.clustered()) Tick();
}

void ClusterLog::OnOwnClaim(GroupId group, const model::LeaderClaim* before, const model::LeaderClaim* after) {
  if (!timer_.pending()) return;
  if (after == nullptr) {
    if (before != nullptr) deposed_[group] = "";
    return;
  }
  // Followers join the ISR one by one just after an election, which is part of that event.
  if (before == nullptr || before->epoch != after->epoch || elected_.contains(group)) {
    elected_[group] = std::format("epoch {}, {}", after->epoch, IsrOf(*after));
    return;
  }
  const auto is_gone = [after](ReplicaId member) { return std::ranges::count(after->in_sync, member) == 0; };
  if (std::ranges::any_of(before->in_sync, is_gone)) {
    (IsBelowMinimum(group, after->in_sync.size()) ? below_minimum_ : shrunk_)[group] = IsrOf(*after);
  } else if (after->in_sync.size() > before->in_sync.size()) {
    expanded_[group] = IsrOf(*after);
  }
}

bool ClusterLog::IsBelowMinimum(GroupId group, size_t in_sync) const {
  const auto place = context_.state().image->FindGroup(group);
  if (!place) return false;
  const metadata::TopicPtr topic = context_.state().image->FindTopic(place->topic);
  const metadata::MetadataImage& image = *context_.state().image;
  const metadata::TopicSettings settings = context_.topic_defaults.For(*topic, image);
  return std::cmp_less(
      in_sync, planner::MinInSyncOf(image, *topic, topic->partitions[place->partition.value], settings).enforced);
}

void ClusterLog::Tick() {
  NameActivity("cluster_log");
  timer_.Start(kLogInterval, [this] { Tick(); });
  const Instant now = context_.executor.Now();
  CheckMetadata(now);
  Flush(LogLevel::kInfo, "this node no longer leads", deposed_);
  Flush(LogLevel::kInfo, "this node was elected leader of", elected_);
  Flush(LogLevel::kWarn, "replicas left the ISR of", shrunk_);
  Flush(LogLevel::kError, "acks=all is refused, as the ISR fell below min.insync.replicas, for", below_minimum_);
  Flush(LogLevel::kInfo, "replicas joined the ISR of", expanded_);
  CheckPartitions(now);
}

// Raft starts an election within two timeouts; the third allows for it to finish.
Duration ClusterLog::Patience() const { return 3 * context_.settings.election_ticks * context_.settings.tick; }

void ClusterLog::CheckMetadata(Instant now) {
  const metadata::MetadataImage& image = *metadata_.image();
  const NodeId leader = metadata_.leader();
  if (leader != NodeId(0)) {
    const bool regained = no_quorum_ && no_quorum_->reported;
    no_quorum_.reset();
    if (std::exchange(metadata_leader_, leader) == leader && !regained) return;
    CHRONIK_LOG(kInfo) << (regained ? "quorum regained: " : "") << "node " << leader << " leads the metadata, term "
                       << metadata_.group()->soft_state().term;
    return;
  }
  if (image.FindBroker(context_.self()) == nullptr) return;  // a decommissioned node has left the group
  if (!no_quorum_) no_quorum_ = Outage{now};
  if (now - no_quorum_->since < Patience() || std::exchange(no_quorum_->reported, true)) return;
  std::vector<NodeId> missing = image.metadata_voters();
  std::erase_if(missing, [this](NodeId node) { return context_.state().IsAlive(node); });
  CHRONIK_LOG(kError) << "quorum lost: the metadata has no leader, so topics cannot be changed and nodes cannot join. "
                      << "Its voters: " << membership::ListOf(image.metadata_voters())
                      << "; not connected: " << membership::ListOf(missing);
}

void ClusterLog::CheckPartitions(Instant now) {
  const ClusterState& state = context_.state();
  if (state.image->FindBroker(context_.self()) == nullptr) return;
  const std::pair inputs(state.version(), state.connected);
  if (std::exchange(checked_, inputs) == inputs && leaderless_.empty()) return;
  std::map<GroupId, Outage> leaderless;
  Events lost;
  state.image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      if (state.HasLiveLeader(partition.group)) continue;
      const auto known = leaderless_.extract(partition.group);
      Outage& outage = leaderless[partition.group] = known ? known.mapped() : Outage{now};
      if (now - outage.since >= Patience() && !std::exchange(outage.reported, true)) lost[partition.group] = "";
    }
  });
  Events regained;
  for (const auto& [group, outage] : std::exchange(leaderless_, std::move(leaderless))) {
    if (outage.reported) regained[group] = "";
  }
  Flush(LogLevel::kError, "no leader, so no reads or writes, for", lost);
  Flush(LogLevel::kInfo, "there is a leader again for", regained);
}

// "<what> 7 partitions: a-0 (detail), ..., and 2 more". Partitions that were deleted meanwhile are left out.
void ClusterLog::Flush(LogLevel level, const char* what, Events& events) const {
  const metadata::MetadataImage& image = *context_.state().image;
  std::ostringstream names;
  size_t count = 0;
  for (const auto& [group, detail] : std::exchange(events, {})) {
    const auto place = image.FindGroup(group);
    if (!place || ++count > kPartitionsNamedMax) continue;
    names << (count > 1 ? ", " : "") << image.FindTopic(place->topic)->name << '-' << place->partition;
    if (!detail.empty()) names << " (" << detail << ')';
  }
  if (count == 0 || !LogEnabled(level)) return;
  if (count > kPartitionsNamedMax) names << ", and " << count - kPartitionsNamedMax << " more";
  internal::LogLine(level, __FILE__, __LINE__).stream()
      << what << ' ' << count << (count == 1 ? " partition: " : " partitions: ") << names.str();
}

}  // namespace chronik::controller
