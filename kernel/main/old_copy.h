// SPDX-License-Identifier: Apache-2.0
// The two ways on for a data directory that was exposed as an old copy. Its broker must not be running.
//
// Both return kInvalidArgument for any other directory, and can be repeated after a failure.
#pragma once

#include <filesystem>

#include "kernel/base/clock.h"
#include "kernel/base/result.h"

namespace chronik::main {

// Moves the content into a new subdirectory, and returns that. The next start joins as a new generation.
Result<std::filesystem::path> SetOldCopyAside(const std::filesystem::path& data_dir);

// Does the same to the logs of a store, if they belong to a copy that is set aside in `data_dir`. The broker calls this
// before it starts the store, because chronikctl may not know the configuration.
Status SetStoreOfOldCopyAside(const std::filesystem::path& store, const std::filesystem::path& data_dir);

// Lets the copy take part as if it were current, although it may have forgotten acknowledged records.
Status AcceptOldCopy(const std::filesystem::path& data_dir, WallTime now);

}  // namespace chronik::main
