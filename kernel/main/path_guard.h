// SPDX-License-Identifier: Apache-2.0
// Notices that a path has come to lead elsewhere, by a mount, an unmount or a rename. Open files go on working then,
// but the next start would not find what is written to them. Calls may block, and must not overlap.
#pragma once

#include <filesystem>
#include <vector>

#include "kernel/base/result.h"

namespace chronik::main {

class PathGuard {
 public:
  PathGuard() = default;
  ~PathGuard();
  PathGuard(const PathGuard&) = delete;
  PathGuard& operator=(const PathGuard&) = delete;

  Status Add(const std::filesystem::path& directory);
  // Fails unless each path leads to the directory that it led to when it was added.
  Status Check() const;

 private:
  struct Held {
    std::filesystem::path path;
    int fd;  // keeps the inode's number from being used again
  };
  std::vector<Held> held_;
};

}  // namespace chronik::main
