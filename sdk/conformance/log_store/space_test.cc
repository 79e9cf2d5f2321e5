// SPDX-License-Identifier: Apache-2.0
// Goal: a store's disk space follows what it holds, not its history (LS-41 to LS-43). Method: a flood of entries beside
// a trickle that stays, so that files which groups share never become wholly garbage; then the directory is measured.
#include <sys/stat.h>
#include <sys/wait.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include <gtest/gtest.h>

#include "sdk/conformance/common/kit_child.h"
#include "sdk/conformance/log_store/instance.h"
#include "sdk/conformance/log_store/options.h"
#include "sdk/conformance/log_store/process.h"

namespace chronik_conformance {
namespace {

constexpr uint64_t kFloodEntryBytes = 64 << 10;
constexpr uint64_t kFloodEntries = 3;
constexpr uint64_t kFloodBytes = kFloodEntries * kFloodEntryBytes;
// The wait for an event that need not come.
constexpr std::chrono::milliseconds kShortWait{1500};

// Polls, because a store does not tell when it has freed space.
bool BecomesTrue(const std::function<bool()>& condition, std::chrono::milliseconds timeout = kPatience) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return true;
}

// Starts again if the store removes a folder meanwhile.
std::vector<std::string> FilesUnder(const std::string& dir) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    std::vector<std::string> files;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at(dir, error); !error && at != end(at); at.increment(error)) {
      if (std::error_code gone; at->is_regular_file(gone)) files.push_back(at->path());
    }
    if (!error) return files;
  }
  throw std::runtime_error("cannot list " + dir);
}

uint64_t BytesUnder(const std::string& dir) {
  uint64_t bytes = 0;
  for (const std::string& path : FilesUnder(dir)) {
    if (struct stat file{}; ::stat(path.c_str(), &file) == 0) bytes += static_cast<uint64_t>(file.st_blocks) * 512;
  }
  return bytes;
}

bool AnyFileHas(const std::string& dir, const std::string& payload) {
  return std::ranges::any_of(FilesUnder(dir), [&payload](const std::string& path) {
    std::ostringstream bytes;
    bytes << std::ifstream(path, std::ios::binary).rdbuf();
    return bytes.view().find(payload.substr(0, 32)) != std::string_view::npos;
  });
}

// A group with the model of its completed operations.
struct TrackedLog {
  TrackedLog(Instance& instance, uint64_t id) : store(&instance), group(instance.Open(id)) {}

  // False if the disk is full.
  bool Try(const Op& op) {
    const chr_status status = store->Run(group, op).status;
    if (status == CHR_E_NO_SPACE) return false;
    if (status != CHR_OK) throw std::runtime_error("an operation failed with " + std::to_string(status));
    model.Apply(op);
    return true;
  }
  bool Flood() { return Try(AppendOp(model, kFloodEntries, kFloodEntryBytes)); }
  bool Trickle() { return Try(AppendOp(model, 1, model.last_index() % 3 * 50)); }
  bool Checkpoint(size_t bytes) {
    Op op;
    op.opcode = CHR_LOG_CHECKPOINT;
    op.blob = Payload(model.last_index(), bytes);
    return Try(op);
  }
  bool TruncateAll() { return Try(TruncateOp(model.last_index() + 1)); }
  void ExpectIntact() const {
    if (const std::string difference = Difference(store->ReadContents(group), model); !difference.empty())
      Breach("group " + std::to_string(group.id) + " after space was freed: " + difference);
  }

  Instance* store;
  Group group;
  ModelLog model;
};

class Space : public testing::Test {
 protected:
  static constexpr uint64_t kFloodsInEpoch = 12;

  void SetUp() override {
    if (!store_.durable()) GTEST_SKIP() << "the store is volatile";
    ASSERT_TRUE(kept_.Checkpoint(0));  // empty values must survive a copy too
  }
  void WriteEpoch(TrackedLog& flood) {
    for (uint64_t i = 0; i < kFloodsInEpoch; ++i) ASSERT_TRUE(flood.Flood() && (i % 4 != 0 || kept_.Trickle()));
  }
  // Whether the directory, at some point in the second half of `epochs` or after them, has grown by less than an eighth
  // of what they wrote. Every append must succeed meanwhile.
  bool LevelsOff(const std::function<void()>& epoch, uint64_t epochs, std::chrono::milliseconds timeout) {
    const uint64_t before = BytesUnder(dir_.path());
    uint64_t done = 0;
    const auto is_level = [&] {
      EXPECT_TRUE(kept_.Trickle());
      return BytesUnder(dir_.path()) < before + done * kFloodsInEpoch * kFloodBytes / 8;
    };
    for (; done < epochs && !HasFailure(); ++done) {
      if (done >= epochs / 2 && is_level()) return true;
      epoch();
    }
    return BecomesTrue(is_level, timeout);
  }
  // Writes ten times the history at least, and more for a store with large files.
  void ExpectBounded(const std::function<void()>& epoch) {
    constexpr uint64_t kEpochsMax = 640;
    epoch();
    for (uint64_t epochs = 20; !LevelsOff(epoch, epochs, epochs < kEpochsMax ? kShortWait : kPatience); epochs *= 2)
      ASSERT_LT(epochs, kEpochsMax) << "LS-43: the directory still grows, at " << BytesUnder(dir_.path()) << " bytes";
    kept_.ExpectIntact();
  }
  void SetPolicy(const Group& group, const chr_log_policy& policy) {
    if (store_.table().set_policy != nullptr) store_.table().set_policy(store_.self(), group.raw, &policy);
  }

  static constexpr chr_log_policy kSmallUnits{sizeof(chr_log_policy), 0, 1 << 20, 0, 0};
  const sdk::testing::TempDir dir_;
  Instance store_{dir_.path()};
  TrackedLog kept_{store_, 1};
  TrackedLog flood_{store_, 2};
};

TEST_F(Space, DoesNotGrowWithTruncatedEntriesAndOldCheckpoints) {
  SetPolicy(flood_.group, kSmallUnits);
  ExpectBounded([&] {
    WriteEpoch(flood_);
    ASSERT_TRUE(flood_.Checkpoint(2 * kFloodBytes) && flood_.Try(TruncateOp(flood_.model.last_index())));
  });
  flood_.ExpectIntact();
}

TEST_F(Space, DoesNotGrowWithDestroyedGroups) {
  uint64_t id = 10;
  ExpectBounded([&] {
    TrackedLog flood(store_, ++id);
    WriteEpoch(flood);
    store_.Close(flood.group);
    ASSERT_EQ(store_.Destroy(id), CHR_OK);
  });
}

TEST_F(Space, DoesNotGrowWithEntriesThatBecameAGap) {
  if ((store_.caps().flags & CHR_LOG_CAP_GAPS) == 0) GTEST_SKIP() << "the store takes no gaps";
  SetPolicy(flood_.group, kSmallUnits);
  ExpectBounded([&] {
    WriteEpoch(flood_);
    const uint64_t end = store_.Rewritable(flood_.group);
    if (end < 2) return;
    const auto offsets = static_cast<uint32_t>(flood_.model.OffsetAt(end));
    const Entry gap{end - 1, 1, 0, -1, offsets, 9, "gap", static_cast<uint32_t>(end - 1)};
    ASSERT_EQ(store_.Rewrite(flood_.group, {gap}), CHR_OK);
    flood_.model.Apply(TruncateOp(end));  // bounds the model's memory
  });
}

TEST_F(Space, OfAGroupIsReported) {
  if (store_.table().disk_bytes == nullptr) GTEST_SKIP() << "the store has no disk_bytes";
  const auto reported = [&](const TrackedLog& log) {
    uint64_t bytes = 0;
    EXPECT_EQ(store_.table().disk_bytes(store_.self(), log.group.raw, &bytes), CHR_OK);
    return bytes;
  };
  WriteEpoch(flood_);
  EXPECT_TRUE(BecomesTrue([&] { return reported(flood_) >= flood_.model.bytes() / 2; })) << "LS-42";
  EXPECT_LE(reported(kept_), reported(flood_)) << "LS-42";
  EXPECT_LE(reported(flood_), 2 * BytesUnder(dir_.path())) << "LS-42";
}

TEST_F(Space, DeletedPayloadsLeaveAllFiles) {
  if (store_.table().set_policy == nullptr) GTEST_SKIP() << "the store has no set_policy";
  if (Options().erase_ms == 0) GTEST_SKIP() << "--erase-ms does not give the store's minimum: erasing is NOT covered";
  SetPolicy(flood_.group, {sizeof(chr_log_policy), 0, 0, 0, Options().erase_ms});
  const auto is_erased = [&](const std::string& payload) {
    return BecomesTrue([&] { return !AnyFileHas(dir_.path(), payload); },
                       kPatience + std::chrono::milliseconds(Options().erase_ms));
  };
  WriteEpoch(flood_);
  const std::string truncated = flood_.model.entries().front().payload;
  ASSERT_TRUE(flood_.Try(TruncateOp(2)));
  EXPECT_TRUE(is_erased(truncated)) << "LS-41: a truncated payload is still in a file";
  if (Entry entry = flood_.model.entries().at(1); entry.index < store_.Rewritable(flood_.group)) {
    const std::string rewritten = std::exchange(entry.payload, "new");
    ASSERT_EQ(store_.Rewrite(flood_.group, {entry}), CHR_OK);
    flood_.model.Rewrite(entry);
    EXPECT_TRUE(is_erased(rewritten)) << "LS-41: a rewritten payload is still in a file";
  }
  flood_.ExpectIntact();
  kept_.ExpectIntact();
}

// Stores from before LS-43 are told if they break it, but do not fail.
bool MustFreeAFullDisk(const Instance& store) {
  return store.table().set_policy != nullptr || (store.caps().flags & CHR_LOG_CAP_GAPS) != 0;
}

bool FillAndFree(Instance& store, bool destroy) {
  const uint64_t floods_in_disk = (Options().full_disk_mib << 20) / kFloodBytes;
  TrackedLog kept(store, 1);
  TrackedLog flood(store, 2);
  uint64_t floods = 0;
  while (floods < floods_in_disk / 8 && kept.Flood()) ++floods;
  for (floods = 0; flood.Flood() && kept.Trickle(); ++floods) {
    if (floods > 2 * floods_in_disk) throw std::runtime_error("the disk does not become full");
  }
  const std::chrono::milliseconds timeout = MustFreeAFullDisk(store) ? kPatience : kShortWait;
  if (destroy) store.Close(flood.group);
  bool freed = BecomesTrue([&] { return destroy ? store.Destroy(2) == CHR_OK : flood.TruncateAll(); }, timeout);
  for (uint64_t i = 0; freed && i <= floods / 2; ++i) freed = BecomesTrue([&] { return kept.Flood(); }, timeout);
  kept.ExpectIntact();
  return freed;
}

void ExpectFullDiskIsFreed(const std::string& part) {
  if (!Instance().durable()) GTEST_SKIP() << "the store is volatile";
  const sdk::testing::TempDir dir;
  KitChild child(ChildFlags(part, dir.path(), {}));
  Report report{};
  const bool answered = child.Next(&report, std::chrono::steady_clock::now() + 5 * kPatience);
  if (!answered) child.Kill();
  const int status = child.Wait();
  ASSERT_TRUE(answered && status == 0) << child.Errors() << "wait status " << status;
  const auto verdict = static_cast<Verdict>(report.position);
  if (verdict == Verdict::kNotPermitted)
    GTEST_SKIP() << "mounting a tmpfs is not permitted: a full disk is NOT covered";
  if (verdict == Verdict::kPassed) return;
  const char* const finding = "LS-43: a deletion did NOT make room on a full disk";
  ASSERT_FALSE(MustFreeAFullDisk(Instance())) << finding;
  GTEST_SKIP() << finding;
}

TEST(FullDisk, IsFreedByATruncation) { ExpectFullDiskIsFreed("free-by-truncation"); }
TEST(FullDisk, IsFreedByADestruction) { ExpectFullDiskIsFreed("free-by-destruction"); }

}  // namespace

int RunFillAndFree() {
  Verdict verdict = Verdict::kNotPermitted;
  if (MountSmallDisk(Options().data_dir)) {
    Instance store(Options().data_dir + "/store");
    verdict = FillAndFree(store, Options().child == "free-by-destruction") ? Verdict::kPassed : Verdict::kFailed;
  }
  Send(Report::kVerdict, 0, static_cast<uint64_t>(verdict));
  return 0;
}

}  // namespace chronik_conformance
