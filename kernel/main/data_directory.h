// SPDX-License-Identifier: Apache-2.0
// Prepares a data directory or a store that a restore has left.
#pragma once

#include <filesystem>

namespace chronik::main {

// Backups are often read-only, and a copy keeps their modes. If the file `sample` is read-only, this makes
// everything writable for its owner. A file that cannot be changed is reported by whoever opens it.
void MakeWritableIfRestored(const std::filesystem::path& directory, const char* sample);

}  // namespace chronik::main
