// SPDX-License-Identifier: Apache-2.0
// Goal: what a durable store completes is on the disk, not only in the page cache, which a killed process leaves
// behind. Method: this program's own fsync and fdatasync, which the plugin finds before the C library's, tell when one
// came.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sdk/conformance/log_store/instance.h"

namespace chronik_conformance {
namespace {

std::atomic<uint64_t> g_clock{0};   // counts submissions and the beginnings of syncs
std::atomic<uint64_t> g_synced{0};  // when the last sync began of those that have ended; 0: there was none

int Sync(int64_t call, int fd) {
  const uint64_t begun = ++g_clock;
  const auto result = static_cast<int>(::syscall(call, fd));
  uint64_t last = g_synced.load();
  while (result == 0 && last < begun && !g_synced.compare_exchange_weak(last, begun)) {
  }
  return result;
}

// Files whose writes are syncs themselves, and a ring that may be asked for syncs.
bool MaySyncOtherwise() {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int flags = ::fcntl(std::stoi(entry.path().filename()), F_GETFL);
    if (flags >= 0 && (flags & O_DSYNC) != 0) return true;
    std::error_code gone;
    if (std::filesystem::read_symlink(entry.path(), gone).string().find("io_uring") != std::string::npos) return true;
  }
  return false;
}

// The `round`-th operation of each kind that changes a group. Stores treat kinds differently, so each is tried alone.
std::vector<std::pair<std::string, std::function<Op(const ModelLog&)>>> EveryKindOfChange(uint64_t round) {
  const uint64_t term = 2 * round + 1;
  return {
      {"append", [=](const ModelLog& log) { return AppendOp(log, log.last_index() + 1, 3, 100, term); }},
      {"vote", [=](const ModelLog&) { return Op{.entries = {}, .hard_state = HardState{term + 1, 2, 0}, .blob = {}}; }},
      {"replaced suffix", [=](const ModelLog& log) { return AppendOp(log, log.last_index(), 1, 100, term + 1); }},
      {"checkpoint",
       [=](const ModelLog&) {
         return Op{.opcode = CHR_LOG_CHECKPOINT, .entries = {}, .hard_state = {}, .blob = Payload(round, 50)};
       }},
      {"truncation",
       [](const ModelLog& log) {
         return Op{.opcode = CHR_LOG_TRUNCATE_PREFIX,
                   .entries = {},
                   .hard_state = {},
                   .index = log.first_index() + 1,
                   .blob = {}};
       }},
      {"reset",
       [=](const ModelLog& log) {
         return Op{.opcode = CHR_LOG_RESET,
                   .entries = {},
                   .hard_state = {},
                   .index = log.last_index() + 10,
                   .term = term + 1,
                   .offset = log.next_offset() + 10,
                   .blob = {}};
       }},
  };
}

TEST(Sync, ComesBeforeTheCompletion) {
  Instance store;
  if (!store.durable()) GTEST_SKIP() << "the store is volatile";
  std::atomic<uint64_t> submitted{0};
  std::atomic<bool> synced{false};
  store.OnComplete([&](uint64_t, chr_status) { synced = g_synced >= submitted; });
  constexpr uint64_t kRounds = 10;
  const Group group = store.Open(5);
  ModelLog log;
  std::map<std::string, int> early;
  for (uint64_t round = 0; round < kRounds; ++round) {
    for (const auto& [kind, make] : EveryKindOfChange(round)) {
      const Op op = make(log);
      submitted = ++g_clock;
      ASSERT_EQ(store.Run(group, op).status, CHR_OK) << kind;
      log.Apply(op);
      if (!synced) ++early[kind];
    }
  }
  if (!early.empty() && (g_synced == 0 || MaySyncOtherwise())) {
    GTEST_SKIP() << "unchecked: the store syncs by other means than fsync and fdatasync, or not at all";
  }
  for (const auto& [kind, count] : early) {
    ADD_FAILURE() << "LS-16: " << count << " of " << kRounds << " operations of kind '" << kind
                  << "' completed without a sync";
  }
}

TEST(Sync, OfADeferredAppendComesBeforeWhatReliesOnIt) {
  Instance store;
  if ((store.caps().flags & CHR_LOG_CAP_DEFER) == 0) GTEST_SKIP() << "the store defers no sync";
  ASSERT_NE(store.caps().flags & CHR_LOG_CAP_HINTS, 0U) << "LS-44";
  const Group group = store.Open(5);
  ModelLog log;
  const auto append = [&](uint32_t flags) {
    Op op = AppendOp(log, log.last_index() + 1, 3, 100, 1);
    op.flags = flags;
    log.Apply(op);
    return store.Run(group, op).status;
  };
  ASSERT_EQ(append(0), CHR_OK);
  if (g_synced == 0 || MaySyncOtherwise()) GTEST_SKIP() << "unchecked: the store syncs by other means, or not at all";
  const auto stop = [&] {
    store.Stop();
    return CHR_OK;
  };
  const std::vector<std::pair<std::string, std::function<chr_status()>>> successors = {
      {"an append without the flag", [&] { return append(0); }},
      {"a barrier", [&] { return store.Barrier(group.lane).status; }},
      {"stop", stop}};
  for (const auto& [name, run] : successors) {
    const uint64_t submitted = ++g_clock;
    ASSERT_EQ(append(CHR_LOG_DEFER_SYNC), CHR_OK);
    ASSERT_EQ(run(), CHR_OK) << name;
    EXPECT_GE(g_synced, submitted) << "LS-44: " << name << " completed without a sync";
  }
}

}  // namespace
}  // namespace chronik_conformance

extern "C" __attribute__((visibility("default"))) int fsync(int fd) { return chronik_conformance::Sync(SYS_fsync, fd); }
extern "C" __attribute__((visibility("default"))) int fdatasync(int fd) {
  return chronik_conformance::Sync(SYS_fdatasync, fd);
}
