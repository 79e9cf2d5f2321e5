// SPDX-License-Identifier: Apache-2.0
// Goal: an old copy is exposed before it is admitted, and no crash makes a current directory look like one.
#include "kernel/membership/stamp_keeper.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

namespace chronik::membership {
namespace {

constexpr NodeId kNode{1};
constexpr NodeId kWitness{2};
constexpr uint64_t kIncarnation = 77;

// Node 1 of three voters. Node 2 is connected, and node 3 is down.
class StampKeeperTest : public testing::Test {
 protected:
  StampKeeper& Start(const model::Stamps& stored, uint64_t incarnation = kIncarnation) {
    node_ = std::make_unique<StampKeeper>(kNode, incarnation, ++runs_, stored);
    node_->OnPeerUp(kWitness, situation_, output_);
    return *node_;
  }
  // Delivers everything and completes every write.
  void Settle() {
    while (output_.store || !output_.tell.empty()) {
      const StampKeeper::Output now = std::exchange(output_, {});
      if (now.store) {
        disk_ = node_->stamps();
        node_->OnStored(true, output_);
      }
      if (now.tell.empty()) continue;
      StampKeeper::Output of_witness;
      node_->OnTestimony(kWitness, witness_.Testify(kNode, node_->notice(), true, situation_, of_witness), situation_,
                         output_);
      if (of_witness.store) witness_.OnStored(true, of_witness);
    }
  }
  bool IsAdmitted(const model::Stamps& stored) {
    Start(stored);
    Settle();
    return node_->admitted();
  }
  void Write() {
    node_->Tick(true, situation_, output_);
    Settle();
  }

  StampKeeper::Situation situation_{{}, {{kNode, kWitness, NodeId(3)}, false}};
  StampKeeper witness_{kWitness, 88, 1000, {}};
  std::unique_ptr<StampKeeper> node_;
  StampKeeper::Output output_;
  model::Stamps disk_;
  uint64_t runs_ = 0;
};

TEST_F(StampKeeperTest, ACopyFromAnEarlierRunIsExposedAndStaysSo) {
  ASSERT_TRUE(IsAdmitted({}));
  const model::Stamps copy = disk_;
  ASSERT_TRUE(IsAdmitted(disk_));
  EXPECT_FALSE(IsAdmitted(copy));
  EXPECT_EQ(disk_.exposed_by, kWitness);
  EXPECT_FALSE(IsAdmitted(copy)) << "the witness keeps its proof";
}

TEST_F(StampKeeperTest, ACopyOfARunningNodeIsExposedOnceThatHasWrittenMore) {
  ASSERT_TRUE(IsAdmitted({}));
  const model::Stamps copy = disk_;
  node_->Tick(false, situation_, output_);
  EXPECT_FALSE(output_.store) << "an idle node writes nothing";
  Write();
  EXPECT_FALSE(IsAdmitted(copy));
}

TEST_F(StampKeeperTest, ACopyThatHasCaughtUpInNumbersIsExposedByALateWitness) {
  ASSERT_TRUE(IsAdmitted({}));
  model::Stamps copy = disk_;
  Write();
  copy.own.runs.push_back({999, copy.own.count + 1});
  copy.own.count += 100;
  EXPECT_FALSE(IsAdmitted(copy));
}

TEST_F(StampKeeperTest, NothingIsToldBeforeThisProcessHasSyncedIt) {
  ASSERT_TRUE(IsAdmitted({}));
  const model::Stamps synced = disk_;
  node_->Tick(true, situation_, output_);
  EXPECT_EQ(node_->notice().history, synced.own);
  const model::Stamps in_page_cache = node_->stamps();
  EXPECT_EQ(Start(in_page_cache).notice().history, model::StampHistory{});
  output_ = {};
  EXPECT_TRUE(IsAdmitted(synced));
}

TEST_F(StampKeeperTest, AFailedWriteIsRepeatedAndTellsNothing) {
  ASSERT_TRUE(IsAdmitted({}));
  node_->Tick(true, situation_, output_);
  output_ = {};
  node_->OnStored(false, output_);
  EXPECT_EQ(node_->notice().history, disk_.own);
  node_->Tick(false, situation_, output_);
  EXPECT_TRUE(output_.store);
}

TEST_F(StampKeeperTest, ManyRestartsAndANewDirectoryAccuseNobody) {
  for (size_t i = 0; i < 3 * StampKeeper::kRunsKept; ++i) ASSERT_TRUE(IsAdmitted(disk_));
  EXPECT_EQ(disk_.own.runs.size(), StampKeeper::kRunsKept);
  Start({}, kIncarnation + 1);
  Settle();
  EXPECT_TRUE(node_->admitted());
}

TEST_F(StampKeeperTest, AdmissionNeedsAMajorityAndWaitsBrieflyForOtherPeers) {
  Start({}).OnPeerUp(NodeId(3), situation_, output_);
  node_->Tick(false, situation_, output_);
  EXPECT_FALSE(node_->admitted());
  Settle();
  EXPECT_FALSE(node_->admitted());
  situation_.now += std::chrono::seconds(1);
  node_->Tick(false, situation_, output_);
  EXPECT_TRUE(node_->admitted());
}

}  // namespace
}  // namespace chronik::membership
