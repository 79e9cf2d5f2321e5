// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/locked_mapping.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

namespace chronik_log_wal {
namespace {

constexpr size_t kMappedBytesMin = 256 << 10;  // less is cheaper to copy

// A direct write to the file's last block drops the folio that holds it, locked or not. A folio has at most the pages
// of one page table, and at most 2,048: 2 MiB with pages of 4 KiB, and 128 MiB with pages of 64 KiB.
uint64_t FolioBytesMax() {
  const auto page = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return page * std::min<uint64_t>(page / sizeof(uint64_t), 2048);
}

// Mappings keep at most this share of RLIMIT_NOFILE open, so that slow consumers cannot starve the store of
// descriptors. The broker keeps the same share from its connections (kernel/main/resources.cc).
constexpr uint64_t kDescriptorShare = 32;

// Process-wide, like the limit.
std::atomic<uint64_t>& KeptDescriptors() {
  static std::atomic<uint64_t> count{0};
  return count;
}

// A duplicate of `fd`, or -1.
int KeepDescriptor(int fd) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return -1;
  const bool allowed = KeptDescriptors().fetch_add(1) < files.rlim_cur / kDescriptorShare;
  const int kept = allowed ? ::fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
  if (kept < 0) KeptDescriptors().fetch_sub(1);
  return kept;
}

struct Mapping : chr_owner {
  Mapping() : chr_owner{&Retain, &Release} {}
  ~Mapping() {
    if (address != MAP_FAILED) ::munmap(address, size);
    if (fd < 0) return;
    ::close(fd);
    KeptDescriptors().fetch_sub(1);
  }
  Mapping(const Mapping&) = delete;
  Mapping& operator=(const Mapping&) = delete;

  static Mapping* Of(chr_owner* owner) {
    return static_cast<Mapping*>(owner);  // NOLINT(cppcoreguidelines-pro-type-static-cast-downcast)
  }
  static void Retain(chr_owner* owner) noexcept { Of(owner)->references.fetch_add(1, std::memory_order_relaxed); }
  static void Release(chr_owner* owner) noexcept {
    if (Of(owner)->references.fetch_sub(1, std::memory_order_acq_rel) == 1) delete Of(owner);
  }

  std::atomic<uint32_t> references{0};
  void* address = MAP_FAILED;
  size_t size = 0;
  int fd = -1;            // for sendfile; there may be none
  uint64_t position = 0;  // of `address` in the file
};

// The lock belongs to the open file, and does not wait. An errno; ETXTBSY if another open file has the range.
int LockRange(int fd, int16_t type, uint64_t position, uint64_t size) {
  struct flock range{};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = static_cast<off_t>(position);
  range.l_len = static_cast<off_t>(size);
  if (::fcntl(fd, F_OFD_SETLK, &range) == 0) return 0;
  return errno == EAGAIN || errno == EACCES ? ETXTBSY : errno;
}

int Punch(int fd, uint64_t end) {
  return ::fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(end)) == 0 ? 0 : errno;
}

// `position` is the beginning of a page. True also if it cannot be told.
bool HasCachedPages(int fd, uint64_t position, size_t size) {
  void* const address = ::mmap(nullptr, size, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(position));
  if (address == MAP_FAILED) return true;
  const auto page = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  std::vector<unsigned char> pages((size + page - 1) / page);
  const bool is_known = ::mincore(address, size, pages.data()) == 0;
  ::munmap(address, size);
  return !is_known || std::ranges::any_of(pages, [](unsigned char state) { return (state & 1U) != 0; });
}

// Linux evicts no page to which anything refers. A read that is in progress refers to it too, but only for a moment.
bool EvictEdge(int fd, uint64_t edge, uint64_t end) {
  constexpr int kAttempts = 3;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    std::this_thread::sleep_for(std::chrono::milliseconds(attempt));
    ::posix_fadvise(fd, static_cast<off_t>(edge), static_cast<off_t>(FolioBytesMax()), POSIX_FADV_DONTNEED);
    if (!HasCachedPages(fd, edge, end - edge)) return true;
  }
  return false;
}

}  // namespace

Buffer MapLocked(int fd, uint64_t position, size_t size, Folios folios) {
  struct stat file{};
  if (size < kMappedBytesMin || ::fstat(fd, &file) != 0 ||
      std::cmp_greater(position + size + FolioBytesMax(), file.st_size))
    return {};
  // The mapping keeps the open file, and with it this lock.
  if (LockRange(fd, F_RDLCK, position, size) != 0) return {};
  const size_t skipped = position % static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  auto mapping = std::make_unique<Mapping>();
  mapping->size = skipped + size;
  mapping->position = position - skipped;
  mapping->address = ::mmap(nullptr, mapping->size, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(mapping->position));
  if (mapping->address == MAP_FAILED) return {};
  ::madvise(mapping->address, mapping->size, MADV_SEQUENTIAL);  // reads ahead instead of around
  if (folios == Folios::kHuge) ::madvise(mapping->address, mapping->size, MADV_HUGEPAGE);
  if (::mlock(mapping->address, mapping->size) != 0) return {};
  mapping->fd = KeepDescriptor(fd);
  const uint8_t* const data = static_cast<const uint8_t*>(mapping->address) + skipped;
  return Buffer(chr_buf{data, size, mapping.release()});
}

int PunchFolios(int fd, uint64_t end) {
  const uint64_t size = end - end % FolioBytesMax();
  if (size == 0) return 0;
  if (const int error = LockRange(fd, F_WRLCK, 0, size)) return error;
  const int error = Punch(fd, size);
  (void)LockRange(fd, F_UNLCK, 0, size);
  return error;
}

int PunchPrefix(int fd, uint64_t end) {
  const uint64_t edge = end - end % FolioBytesMax();
  if (const int error = PunchFolios(fd, end); error != 0 || edge == end) return error;
  struct stat file{};
  if (::fstat(fd, &file) != 0) return errno;
  if (const int error = LockRange(fd, F_WRLCK, edge, FolioBytesMax())) return error;
  const bool was_never_mapped = std::cmp_less(file.st_size, kMappedBytesMin);
  const int error = was_never_mapped || EvictEdge(fd, edge, end) ? Punch(fd, end) : ETXTBSY;
  (void)LockRange(fd, F_UNLCK, edge, FolioBytesMax());
  return error;
}

bool LocateMapped(const chr_buf& bytes, chr_log_location* out) {
  if (bytes.owner == nullptr || bytes.owner->release != &Mapping::Release) return false;
  const Mapping& mapping = *Mapping::Of(bytes.owner);
  if (mapping.fd < 0) return false;
  const auto offset = static_cast<const uint8_t*>(bytes.data) - static_cast<const uint8_t*>(mapping.address);
  *out = {mapping.fd, 0, mapping.position + static_cast<uint64_t>(offset)};
  return true;
}

}  // namespace chronik_log_wal
