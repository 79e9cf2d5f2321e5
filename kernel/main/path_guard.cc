// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/path_guard.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace chronik::main {
namespace {

// Other errors tell of a failing disk, which the log store judges by its own writes.
bool LeadsElsewhere(const std::filesystem::path& path, int fd) {
  struct stat found{};
  struct stat held{};
  if (::stat(path.c_str(), &found) != 0) return errno == ENOENT || errno == ENOTDIR || errno == EACCES;
  return ::fstat(fd, &held) == 0 && (found.st_dev != held.st_dev || found.st_ino != held.st_ino);
}

}  // namespace

PathGuard::~PathGuard() {
  for (const Held& held : held_) ::close(held.fd);
}

Status PathGuard::Add(const std::filesystem::path& directory) {
  const int fd = ::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return Error{ErrorCode::kStorage, directory.string() + " cannot be opened: " + std::strerror(errno)};
  held_.push_back({directory, fd});
  return {};
}

Status PathGuard::Check() const {
  for (const Held& held : held_) {
    if (!LeadsElsewhere(held.path, held.fd)) continue;
    return Error{ErrorCode::kStorage, held.path.string() +
                                          " does not lead to the directory that is in use: a disk was mounted or "
                                          "unmounted there, or the directory was moved"};
  }
  return {};
}

}  // namespace chronik::main
