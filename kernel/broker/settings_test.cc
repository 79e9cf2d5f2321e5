// SPDX-License-Identifier: Apache-2.0
// Goal: settings that do not go with each other, with what a plugin can do, or with what the data directory holds cost
// neither a follower nor a partition nor an answer why. Method: as in cluster_test.cc.
#include <gmock/gmock.h>

#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

class SettingsTest : public ClusterTest {};

TEST_F(SettingsTest, AFollowerCatchesUpThoughAnAppendMayBeLargerThanAFrame) {
  max_append_bytes_ = 64 << 20;
  tail_cache_bytes_ = 10'000;
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  const uint64_t away = leader % 3 + 1;
  Stop(away);
  for (int i = 0; i < 12; ++i) ASSERT_FALSE(Produce(leader, ref, std::string(1'000'000, 'x')).error);
  Start(away);
  Until([&] {
    const auto partitions = Partitions(away, "t");
    return partitions.ok() && partitions->at(0).local && partitions->at(0).local->log_end_offset == Offset(12);
  });
}

TEST_F(SettingsTest, AMessageThatIsTooLargeForTheLogStoreIsRefusedAndNothingElse) {
  for (const auto& [id, node] : nodes_) node->disk->TakeEntriesUpTo(10'000);
  StartAll();
  ASSERT_FALSE(CreateTopic(1, "t", 1));
  const model::PartitionRef ref = Ref(1, "t", 0);
  const uint64_t leader = Leader(1, "t", 0);
  const model::ProduceOutcome refused = Produce(leader, ref, std::string(20'000, 'x'));
  ASSERT_TRUE(refused.error);
  EXPECT_EQ(refused.error->code, ErrorCode::kRecordTooLarge);
  EXPECT_FALSE(Produce(leader, ref, "small").error);
}

TEST_F(SettingsTest, AMemberOfAClusterThatIsStartedWithoutItSaysWhatIsMissing) {
  StartAll();
  Stop(3);
  in_cluster_ = false;
  Start(3);
  threads_.Advance(seconds(30));
  ASSERT_TRUE(nodes_.at(3)->started && !nodes_.at(3)->started->ok());
  EXPECT_EQ(nodes_.at(3)->started->error().code, ErrorCode::kConfig);
  EXPECT_THAT(nodes_.at(3)->started->error().message, HasSubstr("cluster.enabled"));
}

}  // namespace
}  // namespace chronik::broker
