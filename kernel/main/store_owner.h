// SPDX-License-Identifier: Apache-2.0
// The file owner.json in a store names the data directory that has last used it.
//
// A copy of a data directory is either the node after a move, or a backup that must leave the original's stores alone.
// It is proven to be a backup if the original has used the store since the copy was made. This file can show that
// before the store's plugin starts and writes. Otherwise the store's label (kernel/stores/catalog.h) decides.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "kernel/base/result.h"

namespace chronik::main {

inline constexpr const char* kStoreOwnerFile = "owner.json";

struct StoreOwner {
  std::string store;
  std::string data_dir;
  uint64_t incarnation = 0;
  uint64_t stamp = 0;  // that the owner's latest start gave the store's label; 0 from release 0.4.0
  friend bool operator==(const StoreOwner&, const StoreOwner&) = default;
};

// Returns the owner if it is another data directory, and both it and the store are still where they were.
std::optional<StoreOwner> FindOtherOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir);
// Whether the owner is stopped, and `data_dir` was copied from it after its latest start. `known_stamp` is that of the
// store in the catalog of `data_dir`.
bool MayReplaceOwner(const StoreOwner& owner, const std::filesystem::path& data_dir, uint64_t known_stamp);
Error StoreOfOtherOwner(const StoreOwner& owner, const std::filesystem::path& data_dir);

// Writes only if something has changed.
Status RecordStoreOwner(const std::filesystem::path& store, const std::filesystem::path& data_dir, uint64_t incarnation,
                        uint64_t stamp);

// Whether the store was last used by the identity that is in `data_dir`, wherever that directory was then.
bool IsStoreOf(const std::filesystem::path& store, const std::filesystem::path& data_dir);

}  // namespace chronik::main
