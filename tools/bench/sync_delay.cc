// SPDX-License-Identifier: Apache-2.0
// Preloaded into a broker by slow_syncs.py: every sync takes SYNC_DELAY_US longer, as on a network volume. Unlike
// strace, it leaves all other calls alone.
#include <dlfcn.h>

#include <chrono>
#include <cstdlib>
#include <thread>

namespace {

int SyncSlowly(const char* name, int fd) {
  const char* const delay = std::getenv("SYNC_DELAY_US");  // NOLINT(concurrency-mt-unsafe): nobody sets variables
  std::this_thread::sleep_for(std::chrono::microseconds(delay != nullptr ? std::strtol(delay, nullptr, 10) : 0));
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): dlsym has no other way
  return reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, name))(fd);
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): they replace those of libc
extern "C" int fsync(int fd) { return SyncSlowly("fsync", fd); }
extern "C" int fdatasync(int fd) { return SyncSlowly("fdatasync", fd); }
// NOLINTEND(readability-identifier-naming)
