// SPDX-License-Identifier: Apache-2.0
// The members that hold locks on this node. It makes a last delivery its member's only lock on all partitions of the
// node, because a client that fetches ahead would lose it with the record that it works on. Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <span>

#include "features/queues/pure/types.h"
#include "kernel/base/function.h"

namespace chronik::queues {

class Holdings {
 public:
  // Replaces the holdings of one queue; both lists ascend. May run the tasks of MayTake.
  void Update(std::span<const share::Holding> before, std::span<const share::Holding> after);
  // Whether the member may get a last delivery, or else other records. If not, `on_free` replaces its earlier task, and
  // runs on any thread once it holds nothing.
  bool MayTake(share::Holding wanted, Task on_free);

 private:
  struct Member {
    int holdings = 0;
    int last_deliveries = 0;
    Task on_free;
  };

  std::mutex mutex_;
  std::map<share::Holder, Member> members_;
};

}  // namespace chronik::queues
