// SPDX-License-Identifier: Apache-2.0
// Decides what the replacement of a store does to each of its logs, and says which records it may cost. Pure.
#pragma once

#include <string>
#include <vector>

#include "kernel/model/stores.h"

namespace chronik::stores {

struct ReplacedStore {
  struct Log {
    GroupId group;
    std::string name;
    bool assigned = false;    // the catalog names this store for one of the node's replicas
    bool present = false;     // the store has a log of that group
    bool expendable = false;  // the other replicas have proven a majority
  };

  model::StoreState state = model::StoreState::kEmpty;
  bool ahead = false;  // of the catalog, which then cannot tell which logs are left over from moves
  std::vector<Log> logs = {};
};

// No log is in `deleted` and also in `kept` or `set_aside`. If `loss` is empty, every renewed replica is expendable,
// and every deleted log is expendable or known to be left over from a move.
struct Replacement {
  std::vector<GroupId> renewed;  // replicas that join their groups as new members
  std::vector<GroupId> kept;     // replicas that go on with their logs
  std::vector<GroupId> set_aside;
  std::vector<GroupId> deleted;
  std::string loss;  // continues "store 'NAME' "; empty if no record is at risk
};

Replacement PlanReplacement(const ReplacedStore& store);

// The first few, and the number of the others.
std::string ListNames(const std::vector<std::string>& names);

}  // namespace chronik::stores
