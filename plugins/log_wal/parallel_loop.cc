// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/parallel_loop.h"

#include <algorithm>
#include <atomic>
#include <system_error>
#include <vector>

#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

int ParallelLoop(size_t count, size_t threads, const std::function<bool()>& behind,
                 const std::function<int(size_t)>& step) {
  size_t done = 0;
  for (; done < count && !behind(); ++done) {
    if (const int error = step(done)) return error;
  }
  std::atomic<size_t> next{done};
  std::atomic<int> first_error{0};
  const auto work = [&] {
    for (size_t i = next++; i < count && first_error.load() == 0; i = next++) {
      int none = 0;
      if (const int error = step(i)) first_error.compare_exchange_strong(none, error);
    }
  };
  std::vector<Thread> others;
  others.reserve(threads);
  while (others.size() + 1 < std::min(threads, count - done)) {
    try {
      others.emplace_back(work);
    } catch (const std::system_error&) {
      break;  // fewer threads do the same work
    }
  }
  work();
  for (Thread& thread : others) thread.join();
  return first_error.load();
}

}  // namespace chronik_log_wal
