// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/cache_id.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>
#include <filesystem>
#include <format>
#include <fstream>
#include <system_error>

#include "plugins/log_wal/bytes.h"

namespace chronik_log_wal {
namespace {

constexpr unsigned kUniqueMountId = 0x4000;  // STATX_MNT_ID_UNIQUE, since Linux 6.8

// The field stx_mnt_id, which the headers that the packages are built with do not name.
uint64_t MountId(const struct statx& file) {
  constexpr size_t kOffset = 0x90;
  return std::bit_cast<std::array<uint64_t, sizeof file / sizeof(uint64_t)>>(file)[kOffset / sizeof(uint64_t)];
}

uint64_t BootId() {
  std::string uuid;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> uuid;
  std::erase(uuid, '-');
  return std::strtoull(uuid.substr(0, 16).c_str(), nullptr, 16);
}

// These file systems have a folder in sysfs for as long as they are mounted anywhere, with an inode number that is not
// used again. Unlike the id of a mount, it outlasts the restart of a container.
uint64_t SuperblockId(const struct statx& file) {
  const std::string number = std::format("{}:{}", file.stx_dev_major, file.stx_dev_minor);
  std::error_code error;
  const std::filesystem::path device = std::filesystem::read_symlink("/sys/dev/block/" + number, error).filename();
  if (error) return 0;
  for (const char* const type : {"/sys/fs/ext4", "/sys/fs/xfs"}) {
    struct stat folder{};
    if (::stat((type / device).c_str(), &folder) == 0) return folder.st_ino;
  }
  return 0;
}

}  // namespace

uint64_t CacheIdOf(const std::string& directory) {
  struct statx file{};
  if (::statx(AT_FDCWD, directory.c_str(), 0, STATX_INO | kUniqueMountId, &file) != 0) return 0;
  uint64_t mount = SuperblockId(file);
  if (mount == 0 && (file.stx_mask & kUniqueMountId) != 0) mount = MountId(file);
  const uint64_t boot = BootId();
  if (boot == 0 || mount == 0) return 0;
  // A copy of the directory has another inode, and may have been taken in the middle of any write.
  ByteWriter place;
  place.Put(mount);
  place.Put(uint64_t{file.stx_ino});
  return boot ^ Crc32c(place.out().data(), place.out().size());
}

}  // namespace chronik_log_wal
