// SPDX-License-Identifier: Apache-2.0
// All that a coordinator knows, written anew: then the log of its partition may begin there.
#include <algorithm>

#include "kernel/groups/coordinator.h"
#include "kernel/groups/core.h"
#include "kernel/groups/lost_records.h"

namespace chronik::groups {
namespace {

void RenewMembership(Core& core, const std::string& name, const ClassicGroup& group) {
  if (group.generation > 0) core.EmitAgain(ClassicGroupRecord{name, group.ToValue()});
}

void RenewMembership(Core& core, const std::string& name, const ConsumerGroup& group) {
  core.EmitAgain(ConsumerGroupRecord{name, ConsumerGroupValue{group.epoch, group.metadata_hash}});
  core.EmitAgain(TargetEpochRecord{name, group.target_epoch});
  for (const auto& [id, value] : group.members) core.EmitAgain(ConsumerMemberRecord{name, id, value});
  for (const auto& [id, value] : group.targets) core.EmitAgain(TargetMemberRecord{name, id, value});
  for (const auto& [id, value] : group.currents) core.EmitAgain(CurrentAssignmentRecord{name, id, value});
  for (const auto& [id, value] : group.patterns) core.EmitAgain(PatternRecord{name, id, value});
}

void RenewMembership(Core& core, const std::string& name, const ShareGroup& group) {
  core.EmitAgain(ShareGroupRecord{name, group.value});
  for (const auto& [id, value] : group.members) core.EmitAgain(ShareMemberRecord{name, id, value});
}

void RenewMembership(Core& core, const std::string& name, const std::unique_ptr<FeatureGroup>& group) {
  for (EncodedRecord& record : group->Records()) {
    core.Split(*core.Find(name));
    core.EmitEncoded(std::move(record));
  }
}

}  // namespace

// Offsets that a transaction may replace stay as they are: written anew they would count as the later ones. If it
// commits, its own records tell them.
bool Coordinator::RenewOffsets(Group& group, uint64_t enough) {
  const GroupOffsets& offsets = group.offsets;
  for (const auto& [partition, entry] : offsets.committed()) {
    if (std::max(entry.order, entry.renewed) >= renewal_.begin) continue;
    if (offsets.HasPending(partition)) {
      renewal_.complete = false;
      continue;
    }
    core_->Split(group);
    core_->EmitAgain(OffsetRecord{{group.name, partition.first, partition.second}, entry.value});
    group.offsets.Renewed(partition, core_->order());
    if (core_->emitted_bytes() >= enough) return false;
  }
  for (const auto& [producer, entries] : offsets.pending()) {
    const auto is_older = [this](const auto& pending) { return pending.second.order < renewal_.begin; };
    if (std::ranges::any_of(entries, is_older)) renewal_.complete = false;
  }
  return true;
}

// True: all of the group is written that can be now.
bool Coordinator::RenewGroup(Group& group, uint64_t enough) {
  if (!group.stored_sights.empty() && group.sights_renewed < renewal_.begin) {
    core_->EmitAgain(PartitionMetadataRecord{group.name, group.stored_sights});
    group.sights_renewed = core_->order();
  }
  const ClassicGroup* const classic = group.classic();
  if (classic != nullptr && !classic->IsSettled()) {
    renewal_.complete = false;
  } else if (group.renewed < renewal_.begin) {
    std::visit([&](const auto& membership) { RenewMembership(*core_, group.name, membership); }, group.state);
    group.renewed = core_->order();
  }
  return RenewOffsets(group, enough);
}

// One pass after another over all groups, in portions, until one found nothing that only records before the first
// portion tell. A group may take several batches.
void Coordinator::RenewPortion(bool begins, Output* output) {
  if (begins) {
    renewal_ = {core_->NextOrder()};
    lost_records_->Renew();
  }
  const uint64_t enough = core_->emitted_bytes() + core_->options.renewal_bytes;
  const auto& groups = core_->groups();
  for (auto at = groups.lower_bound(renewal_.next); at != groups.end(); at = groups.lower_bound(renewal_.next)) {
    const bool done = RenewGroup(*at->second, enough);
    renewal_.next = at->first;
    if (done) renewal_.next += '\0';  // the name behind it
    core_->End(at->second.get());
    if (core_->emitted_bytes() >= enough) return;
  }
  output->renewed = renewal_.complete;
  renewal_ = {renewal_.begin};
}

}  // namespace chronik::groups
