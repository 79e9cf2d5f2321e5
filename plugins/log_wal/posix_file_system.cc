// SPDX-License-Identifier: Apache-2.0
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>
#include <span>

#include "plugins/log_wal/cache_id.h"
#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/format.h"
#include "plugins/log_wal/inode_pin.h"
#include "plugins/log_wal/locked_mapping.h"
#include "plugins/log_wal/staging_pool.h"

namespace chronik_log_wal {
namespace {

class PosixFile : public File {
 public:
  explicit PosixFile(int fd) : fd_(fd) {}
  ~PosixFile() override { ::close(fd_); }

  int WriteAt(uint64_t position, std::vector<iovec>& parts) override {
    size_t next = 0;
    while (next < parts.size()) {
      const auto count = static_cast<int>(std::min<size_t>(parts.size() - next, IOV_MAX));
      ssize_t written = ::pwritev(fd_, &parts[next], count, static_cast<off_t>(position));
      if (written < 0) {
        if (errno == EINTR) continue;
        return errno;
      }
      position += static_cast<uint64_t>(written);
      while (next < parts.size() && static_cast<size_t>(written) >= parts[next].iov_len) {
        written -= static_cast<ssize_t>(parts[next++].iov_len);
      }
      if (next < parts.size()) {
        parts[next].iov_base = static_cast<char*>(parts[next].iov_base) + written;
        parts[next].iov_len -= static_cast<size_t>(written);
      }
    }
    return 0;
  }
  int WriteEagerly(uint64_t position, std::vector<iovec>& parts) override {
    std::vector<iovec> piece;
    uint64_t end = position;
    for (iovec& part : parts) {
      while (part.iov_len > 0) {
        const size_t step = std::min(part.iov_len, kPieceBytes - end % kPieceBytes);
        piece.push_back({part.iov_base, step});
        part = {static_cast<char*>(part.iov_base) + step, part.iov_len - step};
        end += step;
        if (end % kPieceBytes != 0) continue;
        if (const int error = WritePiece(std::exchange(position, end), end, std::exchange(piece, {}))) return error;
      }
    }
    return piece.empty() ? 0 : WritePiece(position, end, std::move(piece));
  }
  int ReadAt(uint64_t position, void* out, size_t size) override {
    auto* to = static_cast<char*>(out);
    while (size > 0) {
      const ssize_t got = ::pread(fd_, to, size, static_cast<off_t>(position));
      if (got < 0) {
        if (errno == EINTR) continue;
        return errno;
      }
      if (got == 0) return ENODATA;
      to += got;
      size -= static_cast<size_t>(got);
      position += static_cast<uint64_t>(got);
    }
    return 0;
  }
  Buffer Map(uint64_t position, size_t size, Folios folios) override { return MapLocked(fd_, position, size, folios); }
  int FreePrefix(uint64_t end) override { return PunchFolios(fd_, end); }
  int ZeroPrefix(uint64_t end) override { return PunchPrefix(fd_, end); }
  uint64_t LeadingHoleBytes() override { return static_cast<uint64_t>(std::max<off_t>(::lseek(fd_, 0, SEEK_DATA), 0)); }
  int SyncData() override { return ::fdatasync(fd_) == 0 ? 0 : errno; }
  int WriteBack(uint64_t position, uint64_t size) override {
    constexpr unsigned kWriteAndWait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    const int done = ::sync_file_range(fd_, static_cast<off_t>(position), static_cast<off_t>(size), kWriteAndWait);
    return done == 0 || errno == EINVAL || errno == ENOSYS ? 0 : errno;  // not every filesystem can
  }
  // Only what is added: XFS wants free space for the whole range, even for the part that is allocated.
  int Allocate(uint64_t size) override {
    uint64_t before = 0;
    if (const int error = Size(&before); error != 0 || size <= before) return error;
    int done = 0;
    do {
      done = ::fallocate(fd_, 0, static_cast<off_t>(before), static_cast<off_t>(size - before));
    } while (done != 0 && errno == EINTR);
    return done == 0 ? 0 : errno;
  }
  int Truncate(uint64_t size) override { return ::ftruncate(fd_, static_cast<off_t>(size)) == 0 ? 0 : errno; }
  int Size(uint64_t* out) override {
    struct stat st{};
    if (::fstat(fd_, &st) != 0) return errno;
    *out = static_cast<uint64_t>(st.st_size);
    return 0;
  }
  int fd() const { return fd_; }

 protected:
  const int fd_;

 private:
  static constexpr size_t kPieceBytes = 1 << 20;  // pieces end at multiples of it, so that each can be one folio

  int WritePiece(uint64_t begin, uint64_t end, std::vector<iovec> parts) {
    if (const int error = WriteAt(begin, parts)) return error;
    const int done =
        ::sync_file_range(fd_, static_cast<off_t>(begin), static_cast<off_t>(end - begin), SYNC_FILE_RANGE_WRITE);
    return done == 0 || errno == EINVAL || errno == ENOSYS ? 0 : SyncError(errno);
  }
};

// O_DIRECT: the kernel takes the bytes from memory that is aligned like the disk's blocks, so they are gathered there.
class UncachedFile final : public PosixFile {
 public:
  UncachedFile(int fd, StagingPool& staging) : PosixFile(fd), staging_(staging) {}
  int WriteAt(uint64_t position, std::vector<iovec>& parts) override {
    if (const int error = SetDirect(true)) return error;
    size_t bytes = 0;
    for (const iovec& part : parts) bytes += part.iov_len;
    // Lanes with little to do take no block, however many they are.
    const StagingPool::Block block = bytes > kSmallBytes ? staging_.Take() : nullptr;
    if (block) return WriteThrough({block.get(), StagingPool::kBlockBytes}, position, parts);
    alignas(kFrameAlign) uint8_t small[kSmallBytes];
    return WriteThrough(small, position, parts);
  }
  int WriteEagerly(uint64_t position, std::vector<iovec>& parts) override { return WriteAt(position, parts); }
  int WriteCached(uint64_t position, std::vector<iovec>& parts) override {
    const int error = SetDirect(false);
    return error != 0 ? error : PosixFile::WriteAt(position, parts);
  }

 private:
  static constexpr size_t kSmallBytes = 2 * kFrameAlign;

  // Linux keeps the two ways coherent, as one thread at a time writes.
  int SetDirect(bool direct) {
    if (direct != direct_ && ::fcntl(fd_, F_SETFL, direct ? O_DIRECT : 0) != 0) return errno;
    direct_ = direct;
    return 0;
  }

  int WriteThrough(std::span<uint8_t> block, uint64_t position, std::vector<iovec>& parts) {
    size_t filled = 0;
    for (iovec& part : parts) {
      while (part.iov_len > 0) {
        const size_t step = std::min(part.iov_len, block.size() - filled);
        std::memcpy(block.data() + filled, part.iov_base, step);
        part = {static_cast<char*>(part.iov_base) + step, part.iov_len - step};
        filled += step;
        if (filled < block.size()) continue;
        if (const int error = WriteBlock(position, block.data(), filled)) return error;
        position += filled;
        filled = 0;
      }
    }
    return filled == 0 ? 0 : WriteBlock(position, block.data(), filled);
  }
  int WriteBlock(uint64_t position, void* data, size_t size) {
    std::vector<iovec> whole{{data, size}};
    return PosixFile::WriteAt(position, whole);
  }

  StagingPool& staging_;
  bool direct_ = true;
};

// False on a disk whose sectors are larger than kFrameAlign. Linux before 6.1 does not say.
bool TakesDirectFrames([[maybe_unused]] int fd) {
#ifdef STATX_DIOALIGN
  struct statx file{};
  if (::statx(fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &file) == 0 && (file.stx_mask & STATX_DIOALIGN) != 0)
    return std::max(file.stx_dio_offset_align, file.stx_dio_mem_align) <= kFrameAlign;
#endif
  return true;
}

class PosixFileSystem final : public FileSystem {
 public:
  ~PosixFileSystem() override {
    if (lock_fd_ >= 0) ::close(lock_fd_);
    for (const auto& [path, fd] : held_) ::close(fd);
  }
  int Open(const std::string& path, bool create, FilePtr* out) override {
    if (IsDisplaced()) return ESTALE;
    const int fd = ::open(path.c_str(), O_RDWR | O_CLOEXEC | (create ? O_CREAT : 0), 0600);
    if (fd < 0) return errno;
    *out = std::make_shared<PosixFile>(fd);
    return 0;
  }
  int OpenUncached(const std::string& path, FilePtr* out) override {
    if (IsDisplaced()) return ESTALE;
    const int fd = ::open(path.c_str(), O_RDWR | O_CLOEXEC | O_CREAT | O_DIRECT, 0600);
    if (fd < 0) return errno == EINVAL ? Open(path, true, out) : errno;  // not every filesystem can
    *out = std::make_shared<UncachedFile>(fd, staging_);
    return TakesDirectFrames(fd) ? 0 : Open(path, true, out);
  }
  std::shared_ptr<void> Pin(const FilePtr& file) override { return PinInode(static_cast<PosixFile&>(*file).fd()); }
  int HoldDirectory(const std::string& path) override {
    const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno;
    held_.emplace(path, fd);
    return 0;
  }
  int SyncDirectory(const std::string& path) override {
    if (const auto held = held_.find(path); held != held_.end()) return Sync(held->second);
    const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno;
    const int error = Sync(fd);
    ::close(fd);
    return error;
  }
  bool AvoidCopyOnWrite(const std::string& directory) override {
    constexpr uint32_t kZfsMagic = 0x2fc12fc1;
    constexpr uint32_t kBcachefsMagic = 0xca451a4e;
    const int fd = held_.at(directory);
    struct statfs found{};
    const uint32_t type = ::fstatfs(fd, &found) == 0 ? static_cast<uint32_t>(found.f_type) : 0;
    if (int flags = 0; type == BTRFS_SUPER_MAGIC && ::ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0) {
      flags |= FS_NOCOW_FL;
      (void)::ioctl(fd, FS_IOC_SETFLAGS, &flags);
    }
    return type == BTRFS_SUPER_MAGIC || type == kZfsMagic || type == kBcachefsMagic;
  }
  int MakeDirectory(const std::string& path) override {
    if (IsDisplaced()) return ESTALE;
    return ::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST ? 0 : errno;
  }
  int Rename(const std::string& from, const std::string& to) override {
    if (IsDisplaced()) return ESTALE;
    return ::rename(from.c_str(), to.c_str()) == 0 ? 0 : errno;
  }
  int Remove(const std::string& path) override {
    if (IsDisplaced()) return ESTALE;
    return ::unlink(path.c_str()) == 0 || errno == ENOENT ? 0 : errno;
  }
  int RemoveDirectory(const std::string& path) override {
    std::vector<std::string> names;
    if (const int error = List(path, &names)) return error == ENOENT ? 0 : error;
    int failed = 0;
    for (const std::string& name : names) {
      if (const int error = Remove(path + "/" + name)) failed = error;
    }
    if (failed != 0) return failed;
    return ::rmdir(path.c_str()) == 0 || errno == ENOENT ? 0 : errno;
  }
  int List(const std::string& path, std::vector<std::string>* names) override {
    if (IsDisplaced()) return ESTALE;
    DIR* dir = ::opendir(path.c_str());
    if (dir == nullptr) return errno;
    // readdir returns null both at the end and on an error. A short list would hide journal files.
    errno = 0;
    while (const dirent* entry = ::readdir(dir)) {
      const std::string name = entry->d_name;
      if (name != "." && name != "..") names->push_back(name);
      errno = 0;
    }
    const int error = errno;
    ::closedir(dir);
    std::sort(names->begin(), names->end());
    return error;
  }
  int FreeBytes(const std::string& path, uint64_t* out) override {
    struct statvfs st{};
    if (::statvfs(path.c_str(), &st) != 0) return errno;
    *out = static_cast<uint64_t>(st.f_bavail) * st.f_frsize;
    return 0;
  }
  int Lock(const std::string& path) override {
    lock_fd_ = ::open((path + "/LOCK").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_fd_ < 0 || ::stat(path.c_str(), &locked_) != 0) return errno;
    locked_path_ = path;
    return ::flock(lock_fd_, LOCK_EX | LOCK_NB) == 0 ? 0 : errno;
  }
  uint64_t CacheId() override { return CacheIdOf(locked_path_); }

 private:
  static int Sync(int fd) { return ::fsync(fd) == 0 ? 0 : SyncError(errno); }

  // After a mount or a rename, paths may lead to another store's files, which have the same names as this one's.
  bool IsDisplaced() const {
    if (locked_path_.empty()) return false;
    struct stat found{};
    if (::stat(locked_path_.c_str(), &found) != 0) return errno == ENOENT;
    return found.st_dev != locked_.st_dev || found.st_ino != locked_.st_ino;
  }

  StagingPool staging_;
  int lock_fd_ = -1;
  std::string locked_path_;
  struct stat locked_{};
  std::map<std::string, int> held_;  // directories
};

}  // namespace

std::unique_ptr<FileSystem> MakePosixFileSystem() { return std::make_unique<PosixFileSystem>(); }

}  // namespace chronik_log_wal
