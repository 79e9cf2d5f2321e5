// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/overruns.h"

namespace chronik::groups {

bool Overruns::Add(const Overrun& overrun) {
  if (overrun.log_start <= overrun.offset) return false;
  const auto [at, is_new] = overruns_.try_emplace({overrun.topic, overrun.partition, overrun.offset}, overrun);
  if (!is_new && overrun.log_start <= at->second.log_start) return false;
  at->second = overrun;
  if (is_new) by_age_.push_back(at->first);
  if (by_age_.size() > kCountMax) {
    overruns_.erase(by_age_.front());
    by_age_.pop_front();
  }
  return true;
}

// Other consumers' overruns may overlap the group's, so each search begins where the last range ended.
uint64_t Overruns::RecordsSkipped(const TopicId& topic, int32_t partition, Offset from, Offset to) const {
  uint64_t records = 0;
  auto next = overruns_.lower_bound({topic, partition, from});
  while (next != overruns_.end() && next->first < Key(topic, partition, to) && next->second.log_start <= to) {
    records += next->second.records;
    next = overruns_.lower_bound({topic, partition, next->second.log_start});
  }
  return records;
}

}  // namespace chronik::groups
