// SPDX-License-Identifier: Apache-2.0
// Data directories that are older than the oldest cluster version. No file is converted: identity.json gets that
// version, which keeps older programs and peers out, and the controller then raises the metadata.
#pragma once

#include <filesystem>

#include "kernel/base/result.h"
#include "kernel/main/identity.h"

namespace chronik::main {

// kConfig, with both ways on, if the directory needs a migration. Call it before a store opens, since that writes.
Status CheckMigrated(const std::filesystem::path& data_dir, const Identity& identity);

// Raises the version of `identity`, durably. Unless `allowed`, a directory that needs a migration stays unchanged.
Status MigrateIdentity(const std::filesystem::path& data_dir, bool allowed, Identity& identity);

}  // namespace chronik::main
