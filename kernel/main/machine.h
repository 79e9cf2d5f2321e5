// SPDX-License-Identifier: Apache-2.0
// The processors and the memory that this process may use: the machine's, reduced by CPU affinity and cgroup limits.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace chronik::main {

struct CgroupLimits {
  std::optional<uint64_t> memory_bytes;
  std::optional<uint32_t> cpus;  // the CPU quota, rounded up
};

// The tightest limits of this process's cgroups and their ancestors, in version 1 or 2. `root` contains proc and sys.
CgroupLimits ReadCgroupLimits(const std::filesystem::path& root);

struct Machine {
  uint32_t cpus = 1;
  uint64_t physical_memory_bytes = 0;
  std::optional<uint64_t> memory_limit_bytes;  // of the cgroup, if it is below the physical memory
  uint64_t open_files = UINT64_MAX;            // RLIMIT_NOFILE
};

// Raises the soft limit, which is usually 1,024, to the hard one. Plugins size themselves by it, so call this first.
void RaiseOpenFileLimit();

Machine ThisMachine();

}  // namespace chronik::main
