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
  void OnClosing(GroupId group) override { Tell(&PartitionEvents::OnClosing, group); }
  void OnLeader(GroupId group, model::LeaderInfo leader) override { Tell(&PartitionEvents::OnLeader, group, leader); }
  void OnReady(GroupId group) override { Tell(&PartitionEvents::OnReady, group); }
  void OnInSync(GroupId group, int32_t epoch, const std::vector<NodeId>& nodes) override {
    Tell(&PartitionEvents::OnInSync, group, epoch, nodes);
  }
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
