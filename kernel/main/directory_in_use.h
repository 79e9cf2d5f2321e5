// SPDX-License-Identifier: Apache-2.0
// Marks a directory as in use for as long as the object lives. The mark is a shared lock, so it ends with the process
// and keeps no other process out. A file system without locks shows no mark.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

namespace chronik::main {

class DirectoryInUse {
 public:
  explicit DirectoryInUse(const std::filesystem::path& directory)
      : fd_(::open(directory.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (fd_ >= 0) ::flock(fd_, LOCK_SH | LOCK_NB);
  }
  ~DirectoryInUse() {
    if (fd_ >= 0) ::close(fd_);
  }
  DirectoryInUse(const DirectoryInUse&) = delete;
  DirectoryInUse& operator=(const DirectoryInUse&) = delete;

  static bool IsMarked(const std::filesystem::path& directory) {
    const DirectoryInUse probe(directory);
    return probe.fd_ >= 0 && ::flock(probe.fd_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  }

 private:
  const int fd_;
};

}  // namespace chronik::main
