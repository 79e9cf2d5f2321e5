// SPDX-License-Identifier: Apache-2.0
// Keeps an inode in memory without a descriptor, by a mapping that nobody touches. A node may have more unsynced
// segments than descriptors to spare.
#pragma once

#include <sys/mman.h>

#include <atomic>
#include <cstddef>
#include <fstream>
#include <memory>

namespace chronik_log_wal {

// Null if the filesystem cannot map files, or pins have a third of the mappings that a process may have.
inline std::shared_ptr<void> PinInode(int fd) {
  static const size_t kPinsMax = [] {
    size_t mappings = 65530;  // Linux's default
    std::ifstream("/proc/sys/vm/max_map_count") >> mappings;
    return mappings / 3;
  }();
  static std::atomic<size_t> pins{0};
  void* const address = pins++ < kPinsMax ? ::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE, fd, 0) : MAP_FAILED;
  if (address == MAP_FAILED) {
    --pins;
    return nullptr;
  }
  return {address, [](void* mapping) {
            ::munmap(mapping, 1);
            --pins;
          }};
}

}  // namespace chronik_log_wal
