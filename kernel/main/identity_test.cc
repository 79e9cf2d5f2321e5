// SPDX-License-Identifier: Apache-2.0
// Goal: a data directory knows whose it is, and says what to do when it is somebody else's. Method: real directories.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "kernel/main/file_id.h"
#include "kernel/main/identity.h"

namespace chronik::main {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class IdentityTest : public testing::Test {
 protected:
  IdentityTest() {
    char name[] = "/tmp/chronik-identity-XXXXXX";
    root_ = ::mkdtemp(name);
    directory_ = root_ / "data";
  }
  ~IdentityTest() override { std::filesystem::remove_all(root_); }
  void Write(const std::string& text) {
    std::filesystem::create_directories(directory_);
    std::ofstream(directory_ / "identity.json") << text;
  }

  std::filesystem::path root_;
  std::filesystem::path directory_;
};

TEST_F(IdentityTest, IsDrawnOnceAndKept) {
  const auto made = ReadOrMakeIdentity(directory_, NodeId(2), 77);
  ASSERT_TRUE(made.ok()) << made.error();
  EXPECT_EQ(made->life, (model::Life{77, std::nullopt, {}, false}));
  const auto read = ReadOrMakeIdentity(directory_, NodeId(2), 99);
  ASSERT_TRUE(read.ok()) << read.error();
  EXPECT_EQ(read->life.incarnation, 77u);
  EXPECT_FALSE(std::filesystem::exists(directory_ / "identity.json.new"));
}

class CopiedIdentityTest : public IdentityTest {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(directory_ / "log_store");
    if (FileIdOf(directory_).inode == 0) GTEST_SKIP() << "the file system of /tmp has no stable inodes";
    ASSERT_TRUE(ReadOrMakeIdentity(directory_, NodeId(2), 77).ok());
    ASSERT_FALSE(IsCopy(directory_));
  }
  static bool IsCopy(const std::filesystem::path& directory) { return ReadIdentity(directory)->life.copied; }
};

TEST_F(CopiedIdentityTest, ARenameAndNewPermissionsMakeNoCopy) {
  std::filesystem::permissions(directory_ / "identity.json", std::filesystem::perms::owner_all);
  std::filesystem::rename(directory_, root_ / "moved");
  EXPECT_FALSE(IsCopy(root_ / "moved"));
}

TEST_F(CopiedIdentityTest, ACopyStaysOneUntilTheNodeSaysOtherwise) {
  const std::filesystem::path copy = root_ / "copy";
  std::filesystem::copy(directory_, copy, std::filesystem::copy_options::recursive);
  Identity identity = *ReadIdentity(copy);
  ASSERT_TRUE(WriteIdentity(copy, identity).ok());
  EXPECT_TRUE(IsCopy(copy));
  identity.life.copied = false;
  ASSERT_TRUE(WriteIdentity(copy, identity).ok());
  EXPECT_FALSE(IsCopy(copy));
}

TEST_F(CopiedIdentityTest, ACopyOverThePresentFileIsNoticed) {
  std::filesystem::copy(directory_ / "identity.json", root_ / "backup");
  ASSERT_TRUE(WriteIdentity(directory_, *ReadIdentity(directory_)).ok());
  std::filesystem::copy(root_ / "backup", directory_ / "identity.json",
                        std::filesystem::copy_options::overwrite_existing);
  EXPECT_TRUE(IsCopy(directory_));
}

TEST_F(CopiedIdentityTest, ACopyOfTheLogStoreAloneIsNoticed) {
  std::filesystem::rename(directory_ / "log_store", root_ / "original");
  std::filesystem::copy(root_ / "original", directory_ / "log_store");
  EXPECT_TRUE(IsCopy(directory_));
}

TEST(FileIdTest, OnlyFieldsThatBothSidesHaveAreCompared) {
  EXPECT_TRUE(IsOtherFile({7, 100}, {7, 200})) << "a reused inode";
  EXPECT_TRUE(IsOtherFile({7, 0}, {8, 0}));
  EXPECT_FALSE(IsOtherFile({7, 100}, {7, 0})) << "a kernel without birth times";
  EXPECT_FALSE(IsOtherFile({7, 100}, {0, 100})) << "overlayfs";
  EXPECT_FALSE(IsOtherFile({7, 100}, {})) << "the file of an earlier release";
  EXPECT_FALSE(IsOtherFile(FileIdOf("/proc/self/stat"), FileIdOf("/proc/self/status"))) << "an unknown file system";
}

TEST_F(IdentityTest, AnyFlippedBitIsCorrected) {
  const auto made = ReadOrMakeIdentity(directory_, NodeId(2), 77);
  ASSERT_TRUE(made.ok()) << made.error();
  std::ifstream in(directory_ / "identity.json");
  const std::string sound{std::istreambuf_iterator<char>(in), {}};
  for (size_t bit = 0; bit < 8 * sound.size(); ++bit) {
    std::string damaged = sound;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    Write(damaged);
    const auto read = ReadOrMakeIdentity(directory_, NodeId(2), 99);
    ASSERT_TRUE(read.ok()) << "bit " << bit << ": " << read.error();
    ASSERT_EQ(read->life, made->life) << "bit " << bit;
  }
}

TEST_F(IdentityTest, WhichLifeOfTheNodeItIsIsKept) {
  ASSERT_TRUE(ReadOrMakeIdentity(directory_, NodeId(2), 77).ok());
  for (const model::Life& life :
       {model::Life{77, 0, {NodeId(1), NodeId(2)}, false}, model::Life{77, 3, {}, true},
        model::Life{77, 0, {NodeId(1), NodeId(2)}, true, "cluster", {{NodeId(1), UINT64_MAX}}}}) {
    ASSERT_TRUE(WriteIdentity(directory_, {NodeId(2), life}).ok());
    const auto read = ReadOrMakeIdentity(directory_, NodeId(2), 99);
    ASSERT_TRUE(read.ok()) << read.error();
    EXPECT_EQ(read->life, life);
  }
}

TEST_F(IdentityTest, AnotherNodesDirectoryIsRefusedWithBothIdsThePathAndAWayOut) {
  ASSERT_TRUE(ReadOrMakeIdentity(directory_, NodeId(2), 77).ok());
  const auto other = ReadOrMakeIdentity(directory_, NodeId(3), 99);
  ASSERT_FALSE(other.ok());
  EXPECT_EQ(other.error().code, ErrorCode::kConfig);
  EXPECT_THAT(other.error().message, AllOf(HasSubstr("node 2"), HasSubstr("node 3"), HasSubstr(directory_.string()),
                                           HasSubstr("cluster.node_id"), HasSubstr("nothing was changed")));
}

TEST_F(IdentityTest, ADecommissionedNodeIsToldToBeginAnew) {
  ASSERT_TRUE(WriteIdentity(directory_ = root_, {NodeId(2), {77, 3, {}, true}, true}).ok());
  const auto again = ReadOrMakeIdentity(directory_, NodeId(2), 99);
  ASSERT_FALSE(again.ok());
  EXPECT_EQ(again.error().code, ErrorCode::kConfig);
  EXPECT_THAT(again.error().message, AllOf(HasSubstr("decommissioned"), HasSubstr("aside"), HasSubstr(root_.string())));
}

TEST_F(IdentityTest, TheClusterVersionAndTheStampsAreKept) {
  Identity identity = *ReadOrMakeIdentity(directory_, NodeId(2), 77);
  identity.life.cluster_version = 2;
  identity.life.stamps = {{{{UINT64_MAX, 1}, {5, 3}}, 4}, {{NodeId(1), {9, {8, 7}}}}, NodeId(3)};
  ASSERT_TRUE(WriteIdentity(directory_, identity).ok());
  EXPECT_EQ(ReadIdentity(directory_)->life, identity.life);
}

TEST_F(IdentityTest, DamageAndLaterVersionsAreNamedAndKept) {
  Write("{\"version\": 1, \"node_id\": 2");
  const Error damaged = ReadOrMakeIdentity(directory_, NodeId(2), 1).error();
  EXPECT_EQ(damaged.code, ErrorCode::kCorrupt);
  EXPECT_THAT(damaged.message, HasSubstr("Without cluster.enabled, remove this file only"));
  Write("{\"version\": 99, \"node_id\": 2, \"incarnation\": 5}");
  EXPECT_EQ(ReadOrMakeIdentity(directory_, NodeId(2), 1).error().code, ErrorCode::kUnsupportedVersion);
  Write("");
  EXPECT_EQ(ReadOrMakeIdentity(directory_, NodeId(2), 1).error().code, ErrorCode::kCorrupt);
}

}  // namespace
}  // namespace chronik::main
