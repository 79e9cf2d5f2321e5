// SPDX-License-Identifier: Apache-2.0
// Chooses among the stores of one node: for a new replica, and for those that have to move. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/model/disk_room.h"
#include "kernel/model/stores.h"

namespace chronik::stores {

inline constexpr size_t kDefaultStore = 0;

// A replica's requirements of its store.
struct Need {
  std::string storage_class;
  bool internal = false;  // it stays in the default store
  bool compacted = false;
  uint64_t entry_bytes = 0;
  std::optional<size_t> pin = {};
  TopicId topic = {};
  std::vector<size_t> barred = {};  // the stores that have set aside a log of its group
};

struct Candidate {
  std::string storage_class;
  model::StoreState state = model::StoreState::kOnline;
  bool draining = false;
  bool compacts = true;
  uint64_t entry_bytes_max = UINT64_MAX;
  model::DiskSpace space = {};
  size_t replicas = 0;
  size_t siblings = 0;          // of the topic that is being placed
  uint64_t reserved_bytes = 0;  // that copies in progress have yet to write
};

model::DiskRoom RoomOf(const model::DiskSpace& space);

// An open replica.
struct Resident {
  GroupId group;
  size_t store = kDefaultStore;
  Need need = {};
  uint64_t bytes = 0;
  std::optional<size_t> moving_to = {};
  uint64_t copied_bytes = 0;  // of that move
};

struct MovePlan {
  struct Move {
    GroupId group;
    size_t to = 0;
    uint64_t bytes = 0;
  };
  std::vector<Move> moves;
  std::vector<size_t> blocked;  // by store: the replicas that should leave it, and that no other store takes
};

class Placement {
 public:
  Placement(std::vector<Candidate> stores, uint32_t high_percent)
      : stores_(std::move(stores)), high_percent_(high_percent) {}

  // A class that the node lacks counts as the default one.
  bool IsOfClass(size_t store, const Need& need) const;
  bool Suits(size_t store, const Need& need) const;
  // Spreads each topic, and all replicas, in proportion to free space. A new partition cannot wait, so the result may
  // be full or draining. Empty if the class has no store that answers. The default store stands in for a barred one.
  std::optional<size_t> Choose(const Need& need, uint64_t bytes = 0) const;
  // Chooses the store for a copy from another node, and counts it there. Empty if it has to wait.
  std::optional<size_t> Reserve(const Need& need, uint64_t bytes);
  // With `balance`, replicas also leave a disk that is above the high mark.
  MovePlan Plan(std::vector<Resident> residents, bool balance) &&;

 private:
  bool SharesSpace(size_t a, size_t b) const;
  model::DiskRoom RoomAt(size_t store) const;
  bool Takes(size_t store, uint64_t bytes, model::Urgency urgency) const;
  std::optional<size_t> TargetOf(const Resident& resident, model::Urgency urgency) const;

  std::vector<Candidate> stores_;
  const uint32_t high_percent_;
};

}  // namespace chronik::stores
