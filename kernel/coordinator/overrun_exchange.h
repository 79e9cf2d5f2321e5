// SPDX-License-Identifier: Apache-2.0
// Takes the overruns of this node's partitions to every shard of the cluster, because any of them may coordinate the
// group that was overtaken. See groups/overruns.h.
#pragma once

#include <vector>

#include "kernel/controller/context.h"
#include "kernel/groups/overruns.h"

namespace chronik::coordinator {

class OverrunExchange {
 public:
  explicit OverrunExchange(controller::Context& context);

  // Any shard.
  void Announce(const Overrun& overrun);
  // Only for that shard's thread.
  const groups::Overruns& on(ShardId shard) const { return by_shard_[shard.value]; }

 private:
  // Shard 0. False if it was known.
  bool Note(const Overrun& overrun);

  controller::Context& context_;
  std::vector<groups::Overruns> by_shard_;
};

}  // namespace chronik::coordinator
