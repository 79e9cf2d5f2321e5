// SPDX-License-Identifier: Apache-2.0
// Passes each partition event to several listeners, in the order in which they were added.
#pragma once

#include <vector>

#include "kernel/partition/partition_events.h"

namespace chronik::partition {

class PartitionListeners final : public PartitionEvents {
 public:
  // Before the first event. The listener outlives the last.
  void Add(PartitionEvents& listener) { listeners_.push_back(&listener); }

  void OnOpening(Partition& partition) override { Tell(&PartitionEvents::OnOpening, partition); }
  void OnOpenFailed(GroupId group, const Error& error) override { Tell(&PartitionEvents::OnOpenFailed, group, error); }
  void OnFailed(GroupId group) override { Tell(&PartitionEvents::OnFailed, group); }
  void OnClosing(GroupId group) override { Tell(&PartitionEvents::OnClosing, group); }
  void OnLeading(GroupId group, const model::LeaderClaim& claim) override {
    Tell(&PartitionEvents::OnLeading, group, claim);
  }
  void OnReady(GroupId group) override { Tell(&PartitionEvents::OnReady, group); }
  void OnLeadershipLost(GroupId group) override { Tell(&PartitionEvents::OnLeadershipLost, group); }
  void OnOverrun(const Overrun& overrun) override { Tell(&PartitionEvents::OnOverrun, overrun); }
  void OnSettled(const model::PartitionRef& partition, uint32_t move) override {
    Tell(&PartitionEvents::OnSettled, partition, move);
  }
  void OnMembersInDoubt(GroupId group, Term term) override { Tell(&PartitionEvents::OnMembersInDoubt, group, term); }

 private:
  template <class Event, class... Arguments>
  void Tell(Event event, Arguments&... arguments) {
    for (PartitionEvents* listener : listeners_) (listener->*event)(arguments...);
  }

  std::vector<PartitionEvents*> listeners_;
};

}  // namespace chronik::partition
