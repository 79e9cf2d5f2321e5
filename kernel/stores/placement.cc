// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/placement.h"

#include <algorithm>
#include <tuple>

namespace chronik::stores {
namespace {

constexpr uint32_t kFullPercent = 97;
// An optional move leaves its target this far below the high mark, so that no move causes the next.
constexpr uint32_t kMarginPercent = 5;

}  // namespace

bool Placement::IsOfClass(size_t store, const Need& need) const {
  if (need.internal) return store == kDefaultStore;
  const bool known = std::ranges::count(stores_, need.storage_class, &Candidate::storage_class) != 0;
  return stores_[store].storage_class == (known ? need.storage_class : stores_[kDefaultStore].storage_class);
}

bool Placement::Suits(size_t store, const Need& need) const {
  const Candidate& candidate = stores_[store];
  const bool capable = (candidate.compacts || !need.compacted) && need.entry_bytes <= candidate.entry_bytes_max;
  return IsOfClass(store, need) && (need.internal || (capable && !candidate.draining));
}

bool Placement::IsAbove(size_t store, uint32_t percent, uint64_t more_bytes) const {
  const model::DiskSpace& space = stores_[store].space;
  const auto used = static_cast<double>(space.total_bytes - space.usable_bytes) + static_cast<double>(more_bytes);
  return space.total_bytes > 0 && used * 100 > static_cast<double>(space.total_bytes) * percent;
}

std::optional<size_t> Placement::Choose(const Need& need, uint64_t bytes) const {
  const auto cost = [&](size_t i) {
    const Candidate& store = stores_[i];
    const auto room = static_cast<double>(std::max<int64_t>(store.space.usable_bytes, 1));
    return std::tuple(store.state != model::StoreState::kOnline, !Suits(i, need), need.pin != i,
                      IsAbove(i, kFullPercent, bytes), IsAbove(i, high_percent_ - kMarginPercent, bytes),
                      static_cast<double>(store.replicas + 1) / room);
  };
  std::optional<size_t> best;
  for (size_t i = 0; i < stores_.size(); ++i) {
    const bool answers = model::IsReadable(stores_[i].state) || i == kDefaultStore;
    if (answers && IsOfClass(i, need) && (!best || cost(i) < cost(*best))) best = i;
  }
  return best;
}

// A move in progress keeps its target, whose figures already count a part of the copy.
std::optional<size_t> Placement::TargetOf(const Resident& resident, uint32_t percent) const {
  const auto takes = [&](size_t store, uint64_t bytes) {
    return store != resident.store && stores_[store].state == model::StoreState::kOnline &&
           Suits(store, resident.need) && !IsAbove(store, percent, bytes);
  };
  const std::optional<size_t> begun = resident.moving_to;
  if (begun && resident.need.pin.value_or(*begun) == begun && takes(*begun, 0)) return begun;
  const std::optional<size_t> best = resident.need.pin ? resident.need.pin : Choose(resident.need, resident.bytes);
  return best && takes(*best, resident.bytes) ? best : std::nullopt;
}

MovePlan Placement::Plan(std::vector<Resident> residents, bool balance) && {
  std::ranges::sort(residents, std::greater{},
                    [](const Resident& r) { return std::tuple(r.moving_to.has_value(), r.bytes, r.group); });
  MovePlan plan{{}, std::vector<size_t>(stores_.size())};
  for (Resident& resident : residents) {
    Need& need = resident.need;
    if (need.pin && !Suits(*need.pin, need)) need.pin.reset();
    const bool must = !Suits(resident.store, need) || need.pin.value_or(resident.store) != resident.store;
    const bool may = balance && resident.bytes > 0 && IsAbove(resident.store, high_percent_);
    if (!model::IsReadable(stores_[resident.store].state) || (!must && !may)) continue;
    const std::optional<size_t> to = TargetOf(resident, must ? kFullPercent : high_percent_ - kMarginPercent);
    if (!to) {
      plan.blocked[resident.store] += must ? 1 : 0;
      continue;
    }
    plan.moves.push_back({resident.group, *to});
    ++stores_[*to].replicas;
    stores_[*to].space.usable_bytes -= static_cast<int64_t>(resident.bytes);
    stores_[resident.store].space.usable_bytes += static_cast<int64_t>(resident.bytes);
  }
  return plan;
}

}  // namespace chronik::stores
