// SPDX-License-Identifier: Apache-2.0
// The file owner.json in a store names the data directory that has last used it.
//
// A copy of a data directory is either the node after a move, or a backup that must leave the original's stores alone.
// Nothing in the files tells them apart, so the store stays with the original for as long as that exists.
#pragma once

#include <cstdint>
#include <filesystem>

#include "kernel/base/result.h"

namespace chronik::main {

inline constexpr const char* kStoreOwnerFile = "owner.json";

// kConfig if the owner is another data directory, and both it and the store are still where they were. Call this before
// the store's plugin starts, because a start writes.
Status CheckStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir);

// Writes only if something has changed.
Status RecordStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir,
                        uint64_t incarnation);

// Whether the store was last used by the identity that is in `data_dir`, wherever that directory was then.
bool IsStoreOf(const std::filesystem::path& store, const std::filesystem::path& data_dir);

}  // namespace chronik::main
