// SPDX-License-Identifier: Apache-2.0
// The latest fetches in the cluster that asked for deleted records.
//
// A commit that passes a log start proves no loss, because the group may have read the records before their deletion.
// A fetch below the log start does, but it names no group. So the group whose commit jumps over the range of such a
// fetch has missed those records, and its offset keeps the count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <tuple>

#include "kernel/base/ids.h"
#include "kernel/base/overrun.h"

namespace chronik::groups {

class Overruns {
 public:
  // Beyond this the oldest is forgotten.
  static constexpr size_t kCountMax = 4096;

  // False if it is known.
  bool Add(const Overrun& overrun);
  // The deleted records that a group has skipped if it commits `to` after `from`.
  uint64_t RecordsSkipped(const TopicId& topic, int32_t partition, Offset from, Offset to) const;

 private:
  using Key = std::tuple<TopicId, int32_t, Offset>;

  std::map<Key, Overrun> overruns_;
  std::deque<Key> by_age_;
};

}  // namespace chronik::groups
