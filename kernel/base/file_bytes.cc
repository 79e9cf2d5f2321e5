// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/file_bytes.h"

#include <atomic>
#include <memory>
#include <utility>

namespace chronik {
namespace {

// An owner of this type is recognized by its release function.
struct LocatedOwner : chr_owner {
  LocatedOwner(Bytes whole_bytes, FileLocation first_byte)
      : chr_owner{&Retain, &Release}, whole(std::move(whole_bytes)), location(first_byte) {}

  static LocatedOwner* Of(chr_owner* owner) {
    return static_cast<LocatedOwner*>(owner);  // NOLINT(cppcoreguidelines-pro-type-static-cast-downcast)
  }
  static void Retain(chr_owner* owner) noexcept { Of(owner)->references.fetch_add(1, std::memory_order_relaxed); }
  static void Release(chr_owner* owner) noexcept {
    if (Of(owner)->references.fetch_sub(1, std::memory_order_acq_rel) == 1) delete Of(owner);
  }

  std::atomic<uint32_t> references{1};
  const Bytes whole;
  const FileLocation location;
};

}  // namespace

Bytes WithLocation(Bytes bytes, FileLocation location) {
  chr_buf buf = bytes.abi();
  buf.owner = std::make_unique<LocatedOwner>(std::move(bytes), location).release();
  return Bytes::Adopt(buf);
}

std::optional<FileLocation> LocationOf(const Bytes& bytes) {
  chr_owner* const owner = bytes.abi().owner;
  if (owner == nullptr || owner->release != &LocatedOwner::Release) return std::nullopt;
  const LocatedOwner& located = *LocatedOwner::Of(owner);
  const auto offset = static_cast<uint64_t>(bytes.data() - located.whole.data());
  return FileLocation{located.location.fd, located.location.position + offset};
}

}  // namespace chronik
