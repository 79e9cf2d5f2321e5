// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/placement.h"

#include <algorithm>
#include <tuple>

#include "kernel/base/mutation.h"

namespace chronik::stores {

using model::Urgency;

model::DiskRoom RoomOf(const model::DiskSpace& space) {
  if (space.total_bytes <= 0) return {};
  return {static_cast<uint64_t>(space.total_bytes),
          static_cast<uint64_t>(std::max<int64_t>(space.total_bytes - space.usable_bytes, 0))};
}

bool Placement::IsOfClass(size_t store, const Need& need) const {
  if (need.internal) return store == kDefaultStore;
  if (std::ranges::count(need.barred, store) != 0) return false;
  const bool known = std::ranges::count(stores_, need.storage_class, &Candidate::storage_class) != 0;
  return stores_[store].storage_class == (known ? need.storage_class : stores_[kDefaultStore].storage_class);
}

bool Placement::Suits(size_t store, const Need& need) const {
  const Candidate& candidate = stores_[store];
  const bool capable = (candidate.compacts || !need.compacted) && need.entry_bytes <= candidate.entry_bytes_max;
  return IsOfClass(store, need) && (need.internal || (capable && !candidate.draining));
}

// Project quotas divide one file system into directories with sizes of their own.
bool Placement::SharesSpace(size_t a, size_t b) const {
  const model::DiskSpace& first = stores_[a].space;
  const model::DiskSpace& second = stores_[b].space;
  return a == b || (first.volume != 0 && first.volume == second.volume && first.total_bytes == second.total_bytes);
}

// A store may refuse records although its figures show room.
model::DiskRoom Placement::RoomAt(size_t store) const {
  model::DiskRoom room = RoomOf(stores_[store].space);
  if (stores_[store].state == model::StoreState::kFull)
    room.used_bytes = room.disk_bytes = std::max<uint64_t>(room.disk_bytes, 1);
  for (size_t i = 0; i < stores_.size(); ++i) {
    if (SharesSpace(i, store) && !CHRONIK_MUTANT(room_is_not_reserved)) room.used_bytes += stores_[i].reserved_bytes;
  }
  return room;
}

bool Placement::Takes(size_t store, uint64_t bytes, Urgency urgency) const {
  return RoomAt(store).Takes(bytes, urgency, high_percent_);
}

std::optional<size_t> Placement::Choose(const Need& need, uint64_t bytes) const {
  const auto free = [this](size_t i) { return static_cast<double>(std::max<uint64_t>(RoomAt(i).free_bytes(), 1)); };
  std::vector<size_t> possible;
  double all_free = 0;
  double all_siblings = 1;  // with this one
  for (size_t i = 0; i < stores_.size(); ++i) {
    if ((!model::IsReadable(stores_[i].state) && i != kDefaultStore) || !IsOfClass(i, need)) continue;
    possible.push_back(i);
    if (!Suits(i, need)) continue;
    all_free += free(i);
    all_siblings += static_cast<double>(stores_[i].siblings);
  }
  if (possible.empty()) return need.barred.empty() ? std::nullopt : std::optional(kDefaultStore);
  return std::ranges::min(possible, {}, [&](size_t i) {
    const Candidate& store = stores_[i];
    const bool has_its_share = static_cast<double>(store.siblings) * all_free >= all_siblings * free(i);
    return std::tuple(store.state != model::StoreState::kOnline, !Suits(i, need), !Takes(i, bytes, Urgency::kRequired),
                      need.pin != i, RoomAt(i).IsAbove(model::DiskRoom::kFullPercent),
                      !Takes(i, bytes, Urgency::kWanted), !Takes(i, bytes, Urgency::kOptional), has_its_share,
                      static_cast<double>(store.replicas + 1) / free(i));
  });
}

std::optional<size_t> Placement::Reserve(const Need& need, uint64_t bytes) {
  const std::optional<size_t> store = Choose(need, bytes);
  if (!store || !Takes(*store, bytes, Urgency::kRequired)) return std::nullopt;
  ++stores_[*store].replicas;
  stores_[*store].reserved_bytes += bytes;
  return store;
}

// A move in progress keeps its target up to the next limit. A move within one disk relieves nothing, and needs its room
// only until it ends.
std::optional<size_t> Placement::TargetOf(const Resident& resident, Urgency urgency) const {
  const auto takes = [&](size_t store, uint64_t bytes, Urgency limit) {
    const bool same_disk = SharesSpace(store, resident.store);
    if (store == resident.store || (same_disk && urgency == Urgency::kOptional)) return false;
    return stores_[store].state == model::StoreState::kOnline && Suits(store, resident.need) &&
           Takes(store, bytes, same_disk ? std::max(limit, Urgency::kRequired) : limit);
  };
  const std::optional<size_t> begun = resident.moving_to;
  const auto next_limit = static_cast<Urgency>(static_cast<uint8_t>(urgency) + 1);
  if (begun && resident.need.pin.value_or(*begun) == begun &&
      takes(*begun, resident.bytes - resident.copied_bytes, next_limit))
    return begun;
  const std::optional<size_t> best = resident.need.pin ? resident.need.pin : Choose(resident.need, resident.bytes);
  return best && takes(*best, resident.bytes, urgency) ? best : std::nullopt;
}

// The space that a move frees is not given to another one before it has been measured.
MovePlan Placement::Plan(std::vector<Resident> residents, bool balance) && {
  std::ranges::sort(residents, std::greater{},
                    [](const Resident& r) { return std::tuple(r.moving_to.has_value(), r.bytes, r.group); });
  MovePlan plan{{}, std::vector<size_t>(stores_.size())};
  std::vector<uint64_t> leaving_bytes(stores_.size());
  for (Resident& resident : residents) {
    Need& need = resident.need;
    const size_t from = resident.store;
    if (need.pin && !Suits(*need.pin, need)) need.pin.reset();
    Urgency urgency = Urgency::kOptional;
    if (!Suits(from, need)) urgency = stores_[from].draining ? Urgency::kRequired : Urgency::kWanted;
    if (need.pin.value_or(from) != from) urgency = Urgency::kRequired;
    model::DiskRoom left = RoomAt(from);
    left.used_bytes -= std::min(left.used_bytes, leaving_bytes[from]);
    const bool relieves = balance && resident.bytes > 0 && left.IsAbove(high_percent_);
    if (!model::IsReadable(stores_[from].state) || (urgency == Urgency::kOptional && !relieves)) continue;
    const std::optional<size_t> to = TargetOf(resident, urgency);
    if (!to) {
      plan.blocked[from] += urgency != Urgency::kOptional ? 1 : 0;
      continue;
    }
    plan.moves.push_back(
        {resident.group, *to, resident.bytes - (to == resident.moving_to ? resident.copied_bytes : 0)});
    ++stores_[*to].replicas;
    if (SharesSpace(*to, from)) continue;
    stores_[*to].reserved_bytes += plan.moves.back().bytes;
    leaving_bytes[from] += resident.bytes;
  }
  return plan;
}

}  // namespace chronik::stores
