// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_losses.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/partition/entries/loss.h"
#include "kernel/raft/recover.h"

namespace chronik::partition {
namespace {

// Only a gap without records behind it counts. Otherwise its entry precedes those records, or it is from a release
// without such entries, and groups have read on since.
std::optional<LogLoss> LossAtEnd(const replica::Replica& replica) {
  std::optional<LogLoss> loss;
  Term before = replica.log_begin().term;
  for (const raft::TermStart& start : replica.term_table()) {
    if (start.first_offset == replica.log_end_offset() && raft::MayHaveLostEntries(before, start.term))
      loss = LogLoss{static_cast<int32_t>(start.term.value), start.first_offset};
    before = start.term;
  }
  return loss;
}

}  // namespace

// If the entry is not committed, no later record is, and the next leader finds the same gap.
void RecordLoss(PartitionContext& partition) {
  const std::optional<LogLoss> loss = LossAtEnd(partition.replica);
  if (!loss || std::ranges::count(partition.state.losses(), *loss) != 0) return;
  partition.found_loss = *loss;
  if (partition.replica.store().cluster_version() < kLossEntryVersion) return;
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kLoss;
  proposal.body = EncodeLoss(*loss);
  const auto proposed =
      partition.replica.Propose(std::move(proposal), replica::WaitFor::kNothing, [](const Status&) {});
  if (!proposed.ok())
    CHRONIK_LOG(kWarn) << "partition " << partition.name() << " cannot store its possible loss: " << proposed.error();
}

LogLosses LossesToAnnounce(const PartitionContext& partition) {
  LogLosses losses = partition.state.losses();
  if (partition.found_loss) AddLoss(losses, *partition.found_loss);
  return losses;
}

}  // namespace chronik::partition
