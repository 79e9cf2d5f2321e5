// SPDX-License-Identifier: Apache-2.0
// Goal: no new data goes to a mount point whose disk is missing. Method: tables of mounts in a temporary directory.
#include "kernel/main/missing_mount.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <string>
#include <vector>

namespace chronik::main {
namespace {

class MissingMountTest : public testing::Test {
 protected:
  MissingMountTest() {
    char name[] = "/tmp/chronik-mounts-XXXXXX";
    root_ = std::filesystem::canonical(::mkdtemp(name));
  }
  ~MissingMountTest() override { std::filesystem::remove_all(root_); }

  // All paths are below `root_`.
  std::string WriteTable(const char* name, const std::vector<std::string>& points) const {
    std::ofstream table(root_ / name);
    table << "# a comment\n/dev/sda2 none swap sw 0 0\n";
    for (const std::string& point : points) table << "/dev/sdb " << (root_ / point).string() << " ext4 nofail 0 2\n";
    return root_ / name;
  }
  Status Check(const char* directory, const std::vector<std::string>& wanted, const std::vector<std::string>& mounted) {
    return CheckMounted(root_ / directory,
                        {WriteTable("fstab", wanted).c_str(), WriteTable("mounts", mounted).c_str()});
  }

  std::filesystem::path root_;
};

TEST_F(MissingMountTest, ADirectoryOnAMissingDiskIsRefused) {
  const Status refused = Check("disk/chronik", {"disk"}, {"other"});
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kConfig);
  EXPECT_THAT(refused.error().message, testing::HasSubstr("lists " + (root_ / "disk").string()));
  EXPECT_FALSE(Check("disk", {"disk/"}, {}).ok());
  EXPECT_FALSE(Check("disk/inner", {"disk", "disk/inner"}, {"disk"}).ok());
  std::filesystem::create_directory(root_ / "disk");
  std::filesystem::create_directory_symlink(root_ / "disk", root_ / "link");
  EXPECT_FALSE(Check("link/chronik", {"disk"}, {}).ok());
}

TEST_F(MissingMountTest, OtherDirectoriesPass) {
  EXPECT_TRUE(Check("disk/chronik", {"disk/"}, {"disk"}).ok());
  EXPECT_TRUE(Check("disk2", {"disk"}, {}).ok());
  EXPECT_TRUE(Check("disk/chronik", {"disk"}, {"disk/chronik"}).ok());
  EXPECT_TRUE(CheckMounted(root_, {"/no/such/table"}).ok());
}

}  // namespace
}  // namespace chronik::main
