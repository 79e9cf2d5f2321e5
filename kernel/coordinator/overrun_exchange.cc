// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/overrun_exchange.h"

#include "kernel/cluster/rpc.h"

namespace chronik::coordinator {

OverrunExchange::OverrunExchange(controller::Context& context) : context_(context), by_shard_(context.shards.size()) {
  cluster::Subscribe<Overrun>(context.calls, cluster::Topic::kOverrun,
                              [this](NodeId /*from*/, const Overrun& overrun) { Note(overrun); });
}

// Nodes of release 0.5.0 drop the notice.
void OverrunExchange::Announce(const Overrun& overrun) {
  context_.executor.Post([this, overrun] {
    if (!Note(overrun)) return;
    const Bytes notice = cluster::Encode(overrun);
    for (const NodeId peer : context_.state().connected) context_.calls.Notify(peer, cluster::Topic::kOverrun, notice);
  });
}

bool OverrunExchange::Note(const Overrun& overrun) {
  if (context_.stopping() || !by_shard_.front().Add(overrun)) return false;
  for (uint32_t i = 1; i < by_shard_.size(); ++i)
    context_.shards.at(ShardId(i)).executor.Post([&known = by_shard_[i], overrun] { known.Add(overrun); });
  return true;
}

}  // namespace chronik::coordinator
