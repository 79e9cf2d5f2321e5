// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/stores/damage_rebuilder.h"

#include <utility>
#include <vector>

#include "kernel/base/log.h"

namespace chronik::controller {

std::optional<ReplicaId> DamageRebuilder::MemberIn(GroupId group) const {
  const metadata::MetadataImage& image = *context_.state().image;
  const auto place = image.FindGroup(group);
  if (!place) return std::nullopt;
  const metadata::Partition& partition = image.FindTopic(place->topic)->partitions[place->partition.value];
  if (!planner::IsHeldBy(partition, context_.self())) return std::nullopt;
  return image.MemberOf(partition, context_.self());
}

void DamageRebuilder::Tick(const std::set<GroupId>& damaged) {
  std::erase_if(damages_, [&](const auto& known) {
    return !damaged.contains(known.first) || MemberIn(known.first) != known.second.member;
  });
  if (damaged.empty() || checking_) return;
  const Instant now = context_.executor.Now();
  std::vector<GroupId> due;
  for (const GroupId group : damaged) {
    const std::optional<ReplicaId> member = MemberIn(group);
    if (!member) continue;
    Damage& damage = damages_.try_emplace(group, Damage{*member, now + kPatience}).first->second;
    if (now < damage.due || !context_.state().HasLiveLeader(group)) continue;
    damage.due = now + kPatience;
    due.push_back(group);
  }
  checking_ = true;
  majorities_.Run(std::move(due), [this](const std::set<GroupId>& proven) {
    checking_ = false;
    for (const GroupId group : proven) Renew(group);
  });
}

// If it comes to nothing, the damage is due again later.
void DamageRebuilder::Renew(GroupId group) {
  const auto place = context_.state().image->FindGroup(group);
  if (!context_.serving() || !place || !damages_.contains(group)) return;
  CHRONIK_LOG(kWarn) << "partition " << context_.state().image->FindTopic(place->topic)->name << "-" << place->partition
                     << " is damaged here and whole on the other nodes: this replica is given up, and copied anew";
  metadata_.Propose(metadata::RenewReplicas{place->topic, {{place->partition, damages_.at(group).member}}}, kPatience,
                    [](const Result<metadata::Effect>&) {});
}

}  // namespace chronik::controller
