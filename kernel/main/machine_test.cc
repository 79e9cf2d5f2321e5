// SPDX-License-Identifier: Apache-2.0
// Goal: the cgroup limits of hosts and containers are found, in both versions. Method: copies of their files in a
// temporary directory.
#include "kernel/main/machine.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

namespace chronik::main {
namespace {

class CgroupTest : public testing::Test {
 protected:
  ~CgroupTest() override { std::filesystem::remove_all(root_); }
  void Put(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root_ / path).parent_path());
    std::ofstream(root_ / path) << text << "\n";
  }

  const std::filesystem::path root_ = testing::TempDir() + "chronik-cgroup-" + std::to_string(::getpid());
};

TEST_F(CgroupTest, MissingFilesAndMaxMeanNoLimit) {
  EXPECT_EQ(ReadCgroupLimits(root_).memory_bytes, std::nullopt);
  Put("proc/self/cgroup", "0::/");
  Put("sys/fs/cgroup/memory.max", "max");
  Put("sys/fs/cgroup/cpu.max", "max 100000");
  EXPECT_EQ(ReadCgroupLimits(root_).memory_bytes, std::nullopt);
  EXPECT_EQ(ReadCgroupLimits(root_).cpus, std::nullopt);
}

TEST_F(CgroupTest, TheTightestLimitOfAllAncestorsCounts) {
  Put("proc/self/cgroup", "0::/system.slice/chronik.service");
  Put("sys/fs/cgroup/system.slice/memory.max", "1000");
  Put("sys/fs/cgroup/system.slice/cpu.max", "800000 100000");
  Put("sys/fs/cgroup/system.slice/chronik.service/memory.max", "2000");
  Put("sys/fs/cgroup/system.slice/chronik.service/cpu.max", "150000 100000");
  EXPECT_EQ(ReadCgroupLimits(root_).memory_bytes, 1000u);
  EXPECT_EQ(ReadCgroupLimits(root_).cpus, 2u);
}

TEST_F(CgroupTest, AVersion1ContainerHasItsLimitsAtTheMountPoint) {
  Put("proc/self/cgroup", "9:memory:/docker/abc\n4:cpu,cpuacct:/docker/abc\n1:name=systemd:/docker/abc");
  Put("sys/fs/cgroup/memory/memory.limit_in_bytes", "3000");
  Put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "50000");
  Put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000");
  EXPECT_EQ(ReadCgroupLimits(root_).memory_bytes, 3000u);
  EXPECT_EQ(ReadCgroupLimits(root_).cpus, 1u);
}

TEST_F(CgroupTest, AVersion1ContainerLearnsTheLimitAboveIt) {
  Put("proc/self/cgroup", "9:memory:/ecs/task/abc");
  Put("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  Put("sys/fs/cgroup/memory/memory.stat", "cache 10\nhierarchical_memory_limit 4000\ntotal_cache 10");
  EXPECT_EQ(ReadCgroupLimits(root_).memory_bytes, 4000U);
}

}  // namespace
}  // namespace chronik::main
