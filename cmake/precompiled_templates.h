// SPDX-License-Identifier: Apache-2.0
// Makes clang instantiate the members of the kernel's large variants in the precompiled header. Each unit that moves
// one of them would otherwise spend seconds on that. Nothing calls these functions.
#pragma once

#include <utility>

#include "kernel/groups/request.h"
#include "kernel/metadata/apply.h"
#include "kernel/metadata/command.h"
#include "kernel/txn/request.h"

namespace chronik::precompiled {

template <class... Variants>
void MoveAndDestroy(Variants&... variants) {
  (static_cast<void>(Variants(std::move(variants))), ...);
}

inline auto Instantiate() {
  return &MoveAndDestroy<groups::Request, groups::Response, txn::Request, txn::Response, metadata::Command,
                         metadata::Effect>;
}

}  // namespace chronik::precompiled
