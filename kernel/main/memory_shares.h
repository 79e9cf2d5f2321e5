// SPDX-License-Identifier: Apache-2.0
// The one table of the memory budget. Half of the budget is for the state of partitions and groups, and the rows below
// divide the other half. docs/limits.md has the same rows.
#pragma once

#include <array>
#include <cstdint>

#include "kernel/main/resources.h"

namespace chronik::main {

struct MemoryShare {
  uint64_t Resources::* bytes;
  uint64_t parts;  // it gets at least so many 128ths of the budget, unless it has no use for them
};

inline constexpr uint64_t kBudgetParts = 128;
inline constexpr auto kMemoryShares = std::to_array<MemoryShare>({
    {&Resources::log_store_bytes, 12},
    {&Resources::request_bytes, 8},
    {&Resources::serving_bytes, 4},
    {&Resources::cache_bytes, 4},
    {&Resources::read_bytes, 5},
    {&Resources::producer_bytes, 5},
    {&Resources::peer_bytes, 5},
    {&Resources::cleaner_bytes, 4},
    {&Resources::archive_bytes, 4},
    {&Resources::link_bytes, 3},
    {&Resources::share_bytes, 2},
    {&Resources::fetch_session_bytes, 2},
    {&Resources::lobby_bytes, 2},
    {&Resources::feature_bytes, 2},
    {&Resources::free_heap_bytes, 2},
});

}  // namespace chronik::main
