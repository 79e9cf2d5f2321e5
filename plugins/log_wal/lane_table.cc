// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/lane_table.h"

#include <format>
#include <string>
#include <utility>

#include "plugins/log_wal/store.h"

namespace chronik_log_wal {

Lane* LaneTable::Get(uint32_t id, Failure* why) {
  if (id >= kLanesMax) return nullptr;
  if (Lane* const known = by_id_[id].load()) return known;
  const std::scoped_lock lock(start_mutex_);
  if (Lane* const known = by_id_[id].load()) return known;
  auto lane = std::make_unique<Lane>(store_, id);
  std::string message;
  if (const chr_status started = lane->Start(&message); started < 0) {
    if (why != nullptr) {
      *why = {started == CHR_E_NO_SPACE ? started : CHR_E_IO,
              std::format("the journal of lane {} cannot be started: {}{}", id, message,
                          started == CHR_E_NO_SPACE && id > 0 ? kFewerJournalsAdvice : ""),
              0};
    }
    return nullptr;
  }
  store_.pool().AddLane();
  return by_id_[id] = owned_.emplace_back(std::move(lane)).get();
}

std::vector<Lane*> LaneTable::Started() const {
  std::vector<Lane*> lanes;
  for (const std::atomic<Lane*>& slot : by_id_) {
    if (Lane* const lane = slot.load()) lanes.push_back(lane);
  }
  return lanes;
}

}  // namespace chronik_log_wal
