// SPDX-License-Identifier: Apache-2.0
// Prepares a data directory that a restore has left.
#pragma once

#include <filesystem>

namespace chronik::main {

// Backups are often read-only, and a copy keeps their modes. If identity.json is read-only, this makes everything in
// the directory writable for its owner. A file that cannot be changed is reported by whoever opens it.
void MakeWritableIfRestored(const std::filesystem::path& data_dir);

}  // namespace chronik::main
