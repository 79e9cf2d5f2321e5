// SPDX-License-Identifier: Apache-2.0
// The file owner.json in a store names the data directory that has last used it.
//
// Labels (kernel/stores/catalog.h) cannot tell a data directory from its copy, and the first of the two to stamp a
// store takes it from the other. This file is read before the store's plugin starts. A store without it is judged by
// its label.
#pragma once

#include <cstdint>
#include <filesystem>

#include "kernel/base/result.h"

namespace chronik::main {

inline constexpr const char* kStoreOwnerFile = "owner.json";

// kConfig if another data directory has used the store, and both are still where they were. Either may thus be moved,
// and both may be copied together.
Status CheckStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir);

// Writes only if something has changed.
Status RecordStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir,
                        uint64_t incarnation);

// Whether the store was last used by the identity that is in `data_dir`, wherever that directory was then.
bool IsStoreOf(const std::filesystem::path& store, const std::filesystem::path& data_dir);

}  // namespace chronik::main
