// SPDX-License-Identifier: Apache-2.0
// Moves a member towards its target assignment, in the steps of KIP-848 (kernel/groups/reconcile.h): it revokes tasks
// first, then takes the target's epoch, and gets each new task once no other member holds it. Tasks also have roles. A
// member keeps a task while its role changes, because closing the task would discard its in-memory stores.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "features/streams/pure/records.h"

namespace chronik::streams {

enum class Role : uint8_t { kActive, kStandby };

struct ReconcileInput {
  const CurrentAssignment& current;
  int32_t target_epoch = 0;
  const Tasks& target;
  const std::optional<Tasks>& owned;               // as the member reports them; nullopt: it reports nothing
  std::function<bool(const Task&, Role)> is_free;  // no other member keeps this one from taking the role
};

// Returns `current` if the member has to wait.
CurrentAssignment Reconcile(const ReconcileInput& input);

}  // namespace chronik::streams
