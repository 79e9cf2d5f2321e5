// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/leader_table.h"

#include <algorithm>

namespace chronik::membership {

void LeaderTable::Set(NodeId node, GroupId group, const model::LeaderClaim& claim) {
  Withdraw(node, group);
  Entry& entry = entries_[group];
  entry.highest_epoch = std::max(entry.highest_epoch, claim.epoch);
  entry.claims.emplace_back(node, claim);
  std::ranges::sort(entry.claims, {}, [](const Claim& c) { return std::pair(c.second.epoch, c.first); });
}

void LeaderTable::Withdraw(NodeId node, GroupId group) {
  ++version_;
  if (const auto found = entries_.find(group); found != entries_.end())
    std::erase_if(found->second.claims, [node](const Claim& claim) { return claim.first == node; });
}

void LeaderTable::WithdrawAll(NodeId node) {
  ++version_;
  for (auto& [group, entry] : entries_)
    std::erase_if(entry.claims, [node](const Claim& claim) { return claim.first == node; });
}

model::LeaderInfo LeaderTable::leader(GroupId group) const {
  const auto found = entries_.find(group);
  if (found == entries_.end()) return {};
  const Entry& entry = found->second;
  if (entry.claims.empty()) return {NodeId(0), entry.highest_epoch};
  return {entry.claims.back().first, entry.claims.back().second.epoch};
}

const model::LeaderClaim* LeaderTable::winner(GroupId group) const {
  const auto found = entries_.find(group);
  return found == entries_.end() || found->second.claims.empty() ? nullptr : &found->second.claims.back().second;
}

const model::LeaderClaim* LeaderTable::ClaimOf(NodeId node, GroupId group) const {
  const auto found = entries_.find(group);
  if (found == entries_.end()) return nullptr;
  const auto claim = std::ranges::find(found->second.claims, node, &Claim::first);
  return claim == found->second.claims.end() ? nullptr : &claim->second;
}

std::map<GroupId, model::LeaderClaim> LeaderTable::ClaimsOf(NodeId node) const {
  std::map<GroupId, model::LeaderClaim> claims;
  for (const auto& [group, entry] : entries_) {
    if (const auto claim = std::ranges::find(entry.claims, node, &Claim::first); claim != entry.claims.end())
      claims.emplace(group, claim->second);
  }
  return claims;
}

}  // namespace chronik::membership
