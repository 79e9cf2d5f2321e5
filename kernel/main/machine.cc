// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/machine.h"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <thread>

namespace chronik::main {
namespace {

namespace fs = std::filesystem;

// Reads the next number of a cgroup file. "max" and -1 mean no limit.
std::optional<uint64_t> ReadLimit(std::istream&& file) {
  int64_t value = 0;
  if (!(file >> value) || value <= 0) return std::nullopt;
  return static_cast<uint64_t>(value);
}

template <class T>
void Tighten(std::optional<T>& limit, std::optional<T> other) {
  if (other && (!limit || *other < *limit)) limit = other;
}

std::optional<uint32_t> CpusOf(std::optional<uint64_t> quota, std::optional<uint64_t> period) {
  if (!quota || !period) return std::nullopt;
  return static_cast<uint32_t>(std::min<uint64_t>((*quota + *period - 1) / *period, UINT32_MAX));
}

// A directory has the files of one version at most; the others are missing and give no limit.
void ReadDirectory(const fs::path& directory, CgroupLimits& limits) {
  Tighten(limits.memory_bytes, ReadLimit(std::ifstream(directory / "memory.max")));
  Tighten(limits.memory_bytes, ReadLimit(std::ifstream(directory / "memory.high")));
  Tighten(limits.memory_bytes, ReadLimit(std::ifstream(directory / "memory.limit_in_bytes")));
  // Version 1 also tells the limit of the cgroups that a container cannot see, such as that of an ECS task.
  std::ifstream statistics(directory / "memory.stat");
  std::string name;
  for (uint64_t value = 0; statistics >> name >> value;) {
    if (name == "hierarchical_memory_limit") Tighten(limits.memory_bytes, std::optional(value));
  }
  Tighten(limits.cpus, CpusOf(ReadLimit(std::ifstream(directory / "cpu.cfs_quota_us")),
                              ReadLimit(std::ifstream(directory / "cpu.cfs_period_us"))));
  int64_t quota = 0;
  int64_t period = 0;
  if (std::ifstream(directory / "cpu.max") >> quota >> period && quota > 0 && period > 0)
    Tighten(limits.cpus, CpusOf(quota, period));
}

uint32_t CpusOfAffinity() {
  cpu_set_t allowed;
  if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return std::thread::hardware_concurrency();
  return static_cast<uint32_t>(CPU_COUNT(&allowed));
}

}  // namespace

CgroupLimits ReadCgroupLimits(const fs::path& root) {
  CgroupLimits limits;
  std::ifstream memberships(root / "proc/self/cgroup");
  // Each line is "id:controllers:path". Version 2 has no controllers there, and is mounted one level higher.
  for (std::string id, controllers, path; std::getline(memberships, id, ':') &&
                                          std::getline(memberships, controllers, ':') &&
                                          std::getline(memberships, path);) {
    // In a container the mount may be the cgroup itself, while the path is the host's.
    fs::path directory = root / "sys/fs/cgroup" / controllers;
    ReadDirectory(directory, limits);
    for (const fs::path& name : fs::path(path).relative_path()) {
      if (name == "..") break;
      directory /= name;
      ReadDirectory(directory, limits);
    }
  }
  return limits;
}

void RaiseOpenFileLimit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &files);
}

Machine ThisMachine() {
  const CgroupLimits limits = ReadCgroupLimits("/");
  Machine machine;
  machine.cpus = std::max(1u, std::min(CpusOfAffinity(), limits.cpus.value_or(UINT32_MAX)));
  machine.physical_memory_bytes =
      static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(::sysconf(_SC_PAGE_SIZE));
  if (limits.memory_bytes && *limits.memory_bytes < machine.physical_memory_bytes)
    machine.memory_limit_bytes = limits.memory_bytes;
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) machine.open_files = files.rlim_cur;
  return machine;
}

}  // namespace chronik::main
