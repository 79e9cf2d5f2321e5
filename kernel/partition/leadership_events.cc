// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/leadership_events.h"

#include <algorithm>
#include <format>
#include <string>
#include <utility>

#include "kernel/base/event.h"

namespace chronik::partition {

void LeadershipEvents::OnTransfer(const char* cause) {
  constexpr std::chrono::seconds kTransferTime{10};
  cause_ = cause;
  cause_until_ = context_.executor.Now() + kTransferTime;
}

void LeadershipEvents::OnElected(std::optional<Duration> without_leader) {
  const bool first = std::exchange(led_, context_.replica.soft_state().term) == Term(0) && previous_ == NodeId(0);
  in_sync_ = in_sync_peak_ = 0;
  cause_until_ = Instant::min();
  if (first) return;  // a creation or a start
  std::string text = std::format("leads in term {}", led_.value);
  if (const NodeId previous = std::exchange(previous_, NodeId(0)); previous != NodeId(0)) {
    text += std::format(" after node {}", previous.value);
    if (!context_.replica.IsLive(previous)) text += ", which does not answer";
  }
  if (without_leader) text += std::format("; the election took {} ms", *without_leader / std::chrono::milliseconds(1));
  RecordEvent({{"partition", "elected"}, context_.name(), std::move(text)});
}

void LeadershipEvents::OnLost(Term term) {
  const char* cause = term == led_ ? "no majority answered, its disk stalled, or it left the replicas"
                                   : "another replica began an election";
  if (context_.replica.writes_refused()) cause = "its store refuses writes";
  if (context_.executor.Now() < cause_until_) cause = cause_;
  RecordEvent({{"partition", "stepped_down"},
               context_.name(),
               std::format("stopped leading in term {}: {}", led_.value, cause)});
}

// The ISR of a new leader grows as its followers answer, which is no event.
void LeadershipEvents::OnInSync(const std::set<NodeId>& nodes) {
  const uint32_t before = std::exchange(in_sync_, static_cast<uint32_t>(nodes.size()));
  const uint32_t peak = std::exchange(in_sync_peak_, std::max(in_sync_peak_, in_sync_));
  if (in_sync_ == before || in_sync_ > peak) return;
  const bool shrank = in_sync_ < before;
  std::string text = shrank ? "a replica lags, is down or has moved; in sync:" : "a replica caught up; in sync:";
  for (const NodeId node : nodes) text += std::format(" {}", node.value);
  RecordEvent({{"partition", shrank ? "isr_shrank" : "isr_grew"}, context_.name(), std::move(text)});
}

}  // namespace chronik::partition
