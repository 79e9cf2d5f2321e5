// SPDX-License-Identifier: Apache-2.0
// Goal: a store hears the cluster version if its table has the slot, and only then. Method: tables of both sizes.
#include <gtest/gtest.h>

#include "kernel/log/log_store.h"

namespace chronik::log {
namespace {

uint32_t VersionHeardWith(size_t table_size) {
  chr_log_store table{};
  table.struct_size = static_cast<uint32_t>(table_size);
  table.caps = [](void*, chr_log_caps*) noexcept -> chr_status { return CHR_OK; };
  table.set_cluster_version = [](void* self, uint32_t version) noexcept { *static_cast<uint32_t*>(self) = version; };
  uint32_t heard = 0;
  LogStore store(std::vector<Executor*>{});
  EXPECT_TRUE(store.Attach(table, &heard).ok());
  store.SetClusterVersion(6);
  return heard;
}

TEST(ClusterVersionTest, ReachesAStoreThatHasTheSlot) { EXPECT_EQ(VersionHeardWith(sizeof(chr_log_store)), 6u); }

TEST(ClusterVersionTest, ATableOfVersion1_0IsNotCalled) { EXPECT_EQ(VersionHeardWith(CHR_LOG_STORE_1_0_SIZE), 0u); }

}  // namespace
}  // namespace chronik::log
