// SPDX-License-Identifier: Apache-2.0
// The store's file operations on the real disk.
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/format.h"
#include "plugins/log_wal/staging_pool.h"

namespace chronik_log_wal {
namespace {

class PosixFileSystemTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(directory_.data()), nullptr); }
  void TearDown() override { EXPECT_EQ(fs_->RemoveDirectory(directory_), 0); }

  std::string directory_ = ::testing::TempDir() + "chronik-fs-XXXXXX";
  std::unique_ptr<FileSystem> fs_ = MakePosixFileSystem();
};

TEST_F(PosixFileSystemTest, APinHoldsTheInodeAndNoDescriptor) {
  const std::string path = directory_ + "/f";
  const auto is_mapped = [&] {
    std::ifstream maps("/proc/self/maps");
    return std::string(std::istreambuf_iterator<char>(maps), {}).find(path) != std::string::npos;
  };
  FilePtr file;
  ASSERT_EQ(fs_->Open(path, true, &file), 0);
  std::shared_ptr<void> pin = fs_->Pin(file);
  EXPECT_EQ(file.use_count(), 1);
  file.reset();
  EXPECT_TRUE(is_mapped());
  pin.reset();
  EXPECT_FALSE(is_mapped());
}

// Parts of odd sizes at odd addresses, smaller and larger than the memory in which they are gathered.
TEST_F(PosixFileSystemTest, AnUncachedFileTakesPartsOfAnySizeThatMakeWholeBlocks) {
  FilePtr file;
  ASSERT_EQ(fs_->OpenUncached(directory_ + "/f", &file), 0);
  std::string expected(kFrameAlign, 'z');
  ASSERT_EQ(file->WriteAt(0, expected.data(), expected.size()), 0);
  std::vector<std::string> texts;
  for (const size_t size : {size_t{1}, size_t{4095}, size_t{3} << 20, size_t{777}, size_t{1} << 20}) {
    texts.emplace_back(size, static_cast<char>('a' + texts.size()));
    for (size_t i = 0; i < size; i += 1000) texts.back()[i] = static_cast<char>(i / 1000);
  }
  size_t bytes = 0;
  for (const std::string& text : texts) bytes += text.size();
  texts.emplace_back(AlignUp(bytes) - bytes, '\0');
  std::vector<iovec> parts;
  for (std::string& text : texts) {
    parts.push_back({text.data(), text.size()});
    expected += text;
  }
  ASSERT_EQ(file->WriteAt(kFrameAlign, parts), 0);
  ASSERT_EQ(file->SyncData(), 0);

  FilePtr again;
  ASSERT_EQ(fs_->Open(directory_ + "/f", false, &again), 0);
  std::string found(expected.size(), '\0');
  ASSERT_EQ(again->ReadAt(0, found.data(), found.size()), 0);
  EXPECT_TRUE(found == expected);
  uint64_t size = 0;
  ASSERT_EQ(again->Size(&size), 0);
  EXPECT_EQ(size, expected.size());
}

TEST_F(PosixFileSystemTest, RoomThatIsTakenReadsAsZerosAndKeepsWhatWasThere) {
  FilePtr file;
  ASSERT_EQ(fs_->OpenUncached(directory_ + "/f", &file), 0);
  const std::string written(kFrameAlign, 'a');
  ASSERT_EQ(file->WriteAt(0, written.data(), written.size()), 0);
  const int taken = file->Allocate(3 * kFrameAlign);
  if (taken == EOPNOTSUPP) GTEST_SKIP() << "not on this filesystem";
  ASSERT_EQ(taken, 0);
  FilePtr again;
  ASSERT_EQ(fs_->Open(directory_ + "/f", false, &again), 0);
  std::string found(3 * kFrameAlign, 'x');
  ASSERT_EQ(again->ReadAt(0, found.data(), found.size()), 0);
  EXPECT_EQ(found, written + std::string(2 * kFrameAlign, '\0'));
}

TEST_F(PosixFileSystemTest, ADirectoryThatIsHeldCanBeSyncedWithoutADescriptor) {
  ASSERT_EQ(fs_->HoldDirectory(directory_), 0);
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none{0, usual.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const int held = fs_->SyncDirectory(directory_);
  const int other = fs_->SyncDirectory("/");
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  EXPECT_EQ(held, 0);
  EXPECT_EQ(other, EMFILE);
}

TEST(StagingPool, EachWriterHasABlockThatCanBeAHugePageAndLeavesItToTheNext) {
  StagingPool pool;
  const StagingPool::Block first = pool.Take();
  StagingPool::Block second = pool.Take();
  ASSERT_TRUE(first && second);
  EXPECT_NE(first.get(), second.get());
  EXPECT_EQ(reinterpret_cast<uintptr_t>(second.get()) % StagingPool::kBlockBytes, 0u);
  second.get()[StagingPool::kBlockBytes - 1] = 7;
  second.reset();
  EXPECT_EQ(pool.Take().get()[StagingPool::kBlockBytes - 1], 7);
}

}  // namespace
}  // namespace chronik_log_wal
