// SPDX-License-Identifier: Apache-2.0
// Goal: only the branch that has written the newest marker writes to the archive.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "kernel/archive/lease_watch.h"

namespace chronik::archive {
namespace {

class LeaseWatchTest : public testing::Test {
 protected:
  void List(uint64_t epoch, int times = 1) {
    for (int i = 0; i < times; ++i) watch_.OnListed({Term(1), epoch}, own_.term, now_ += watch_.interval());
  }

  std::string Rights() const {
    return std::string(watch_.MayUpload(own_) ? "upload " : "") + (watch_.MayDelete(own_) ? "delete " : "") +
           (watch_.MayRenew(own_) ? "renew" : "") + (watch_.IsLost(own_) ? "lost" : "");
  }

  LeaseWatch watch_{std::chrono::seconds(10), false};
  LeaseMark own_{Term(2), 100};
  Instant now_;
};

TEST_F(LeaseWatchTest, ANewArchiveNeedsOneListing) {
  EXPECT_EQ(Rights(), "");
  List(0);
  EXPECT_EQ(Rights(), "upload delete renew");
}

TEST_F(LeaseWatchTest, ANodeThatStartsNeedsAMarkerIfItsClusterHasHadOne) {
  EXPECT_FALSE(watch_.NeedsMarker({own_.term, 0}));
  watch_.OnListFailed();
  EXPECT_TRUE(watch_.NeedsMarker(own_));
  List(100);
  EXPECT_FALSE(watch_.NeedsMarker(own_));
}

TEST_F(LeaseWatchTest, ARestartedNodeDeletesOnlyAfterAnUnbrokenWait) {
  List(100, 3);
  watch_.OnListFailed();
  List(100, 3);
  EXPECT_EQ(Rights(), "upload ");
  List(100);
  EXPECT_EQ(Rights(), "upload delete renew");
}

TEST_F(LeaseWatchTest, ACopyStaysBehindEvenIfTheMarkerVanishes) {
  List(101);
  List(0, 10);
  EXPECT_EQ(Rights(), "lost");
  own_.epoch = 102;
  EXPECT_EQ(Rights(), "upload delete renew");
}

TEST_F(LeaseWatchTest, ARecoveryPassesABranchThatHasStopped) {
  List(101, 10);
  own_.term = Term(70000);
  EXPECT_EQ(Rights(), "");
  List(102, 3);
  EXPECT_EQ(Rights(), "");
  List(102);
  EXPECT_EQ(Rights(), "renew");
}

TEST_F(LeaseWatchTest, ARecoveredCopyNeverPassesARunningOriginal) {
  own_.term = Term(70000);
  List(101);
  List(102, 10);
  EXPECT_EQ(Rights(), "lost");
}

}  // namespace

}  // namespace chronik::archive
