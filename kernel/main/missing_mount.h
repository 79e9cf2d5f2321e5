// SPDX-License-Identifier: Apache-2.0
// Tells an empty mount point from a new disk, as far as the system's table of file systems does.
#pragma once

#include <filesystem>

#include "kernel/base/result.h"

namespace chronik::main {

struct MountTables {
  const char* wanted = "/etc/fstab";
  const char* mounted = "/proc/self/mounts";
};

// kConfig if `directory`, which need not exist, is at or below a mount point that is wanted and not mounted. Call this
// before new data is put there. A table that cannot be read objects to nothing.
Status CheckMounted(const std::filesystem::path& directory, const MountTables& tables = {});

}  // namespace chronik::main
