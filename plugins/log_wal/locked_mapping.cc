// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/locked_mapping.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <memory>
#include <utility>

namespace chronik_log_wal {
namespace {

constexpr size_t kMappedBytesMin = 256 << 10;  // less is cheaper to copy
// A direct write to the file's last block drops the folio that holds it, locked or not, and a folio may be this large.
constexpr uint64_t kFolioBytesMax = 2 << 20;

struct Mapping : chr_owner {
  Mapping() : chr_owner{&Retain, &Release} {}
  ~Mapping() {
    if (address != MAP_FAILED) ::munmap(address, size);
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
};

}  // namespace

Buffer MapLocked(int fd, uint64_t position, size_t size) {
  struct stat file{};
  if (size < kMappedBytesMin || ::fstat(fd, &file) != 0 ||
      std::cmp_greater(position + size + kFolioBytesMax, file.st_size))
    return {};
  const size_t skipped = position % static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  auto mapping = std::make_unique<Mapping>();
  mapping->size = skipped + size;
  mapping->address = ::mmap(nullptr, mapping->size, PROT_READ, MAP_SHARED, fd, static_cast<off_t>(position - skipped));
  if (mapping->address == MAP_FAILED) return {};
  ::madvise(mapping->address, mapping->size, MADV_SEQUENTIAL);  // reads ahead instead of around
  if (::mlock(mapping->address, mapping->size) != 0) return {};
  const uint8_t* const data = static_cast<const uint8_t*>(mapping->address) + skipped;
  return Buffer(chr_buf{data, size, mapping.release()});
}

}  // namespace chronik_log_wal
