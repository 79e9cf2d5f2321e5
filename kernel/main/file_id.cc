// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/file_id.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>

namespace chronik::main {
namespace {

// A field that changed by itself would make every start wait for all nodes, so only known file systems are trusted.
// FUSE, 9p and SMB may invent both at each mount, and overlayfs the inode. btrfs and F2FS can lose the birth time when
// they replay their logs.
struct StableFields {
  uint32_t file_system;
  bool inode;
  bool birth;
};

constexpr uint32_t kZfsMagic = 0x2fc12fc1;
constexpr uint32_t kCephMagic = 0x00c36400;
constexpr auto kStableFields = std::to_array<StableFields>({
    {EXT4_SUPER_MAGIC, true, true},
    {XFS_SUPER_MAGIC, true, true},
    {kZfsMagic, true, true},
    {TMPFS_MAGIC, true, true},
    {BTRFS_SUPER_MAGIC, true, false},
    {F2FS_SUPER_MAGIC, true, false},
    {NFS_SUPER_MAGIC, true, false},
    {kCephMagic, true, false},
    {OVERLAYFS_SUPER_MAGIC, false, true},
});

}  // namespace

FileId FileIdOf(const std::filesystem::path& path) {
  struct statfs volume{};
  struct statx file{};
  if (::statfs(path.c_str(), &volume) != 0 || ::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &file) != 0)
    return {};
  const auto* const stable =
      std::ranges::find(kStableFields, static_cast<uint32_t>(volume.f_type), &StableFields::file_system);
  if (stable == kStableFields.end()) return {};
  constexpr uint64_t kNanosecondsPerSecond = 1'000'000'000;
  FileId id;
  if (stable->inode && (file.stx_mask & STATX_INO) != 0) id.inode = file.stx_ino;
  if (stable->birth && (file.stx_mask & STATX_BTIME) != 0)
    id.birth_ns = (static_cast<uint64_t>(file.stx_btime.tv_sec) * kNanosecondsPerSecond) + file.stx_btime.tv_nsec;
  return id;
}

bool IsOtherFile(const FileId& a, const FileId& b) {
  const auto differ = [](uint64_t x, uint64_t y) { return x != 0 && y != 0 && x != y; };
  return differ(a.inode, b.inode) || differ(a.birth_ns, b.birth_ns);
}

}  // namespace chronik::main
