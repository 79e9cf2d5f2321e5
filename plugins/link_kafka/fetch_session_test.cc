// SPDX-License-Identifier: Apache-2.0
// Goal: a session sends only changes, and repeats only those bounds that the broker has confirmed by its silence.
#include "plugins/link_kafka/fetch_session.h"

#include <gtest/gtest.h>

namespace chronik::link_kafka {
namespace {

struct OpenSession : testing::Test {
  void SetUp() override {
    request.topics.push_back({"t", {}, {}});
    response.session_id = 7;
    protocol::FetchResponse full = response;
    full.responses.push_back({"t", {}, {}});
    for (int32_t partition = 0; partition < 20; ++partition) {
      request.topics[0].partitions.emplace_back().partition = partition;
      auto& data = full.responses[0].partitions.emplace_back();
      data.partition_index = partition;
      data.high_watermark = 100 + partition;
    }
    ASSERT_EQ(session.Reduce(request).session_epoch, 0);
    ASSERT_TRUE(session.Complete(full));
  }

  FetchSession session;
  protocol::FetchRequest request;
  protocol::FetchResponse response;  // without news
};

TEST_F(OpenSession, SendsChangesAndAddsUnchangedPartitions) {
  request.topics[0].partitions[3].fetch_offset = 9;
  request.topics[0].partitions.pop_back();
  const auto sent = session.Reduce(request);
  EXPECT_EQ(sent.session_id, 7);
  EXPECT_EQ(sent.topics.at(0).partitions, std::vector{request.topics[0].partitions[3]});
  EXPECT_EQ(sent.forgotten_topics_data.at(0).partitions, std::vector{19});
  ASSERT_TRUE(session.Complete(response));
  EXPECT_EQ(response.responses.at(0).partitions.size(), 19U);
  EXPECT_EQ(response.responses.at(0).partitions.at(5).high_watermark, 105);
}

TEST_F(OpenSession, AWithheldResponseConfirmsNoBounds) {
  session.Reduce(request);
  response.throttle_time_ms = 1;
  ASSERT_TRUE(session.Complete(response));
  EXPECT_TRUE(response.responses.empty());
  EXPECT_EQ(session.Reduce(request).session_epoch, 2);
}

TEST_F(OpenSession, ALostResponseLeadsToAFullRequest) {
  session.Reduce(request);
  EXPECT_EQ(session.Reduce(request).topics, request.topics);
  EXPECT_FALSE(session.incremental());
}

TEST_F(OpenSession, AnErrorIsRetriedOnce) {
  response.error_code = 70;
  session.Reduce(request);
  EXPECT_FALSE(session.Complete(response));
  EXPECT_EQ(session.Reduce(request).topics, request.topics);
  EXPECT_TRUE(session.Complete(response));
}

TEST_F(OpenSession, SilenceDoesNotEndADivergence) {
  protocol::FetchResponse diverged = response;
  diverged.responses.push_back({"t", {}, {}});
  diverged.responses[0].partitions.emplace_back().diverging_epoch.end_offset = 4;
  session.Reduce(request);
  ASSERT_TRUE(session.Complete(diverged));
  session.Reduce(request);
  EXPECT_FALSE(session.Complete(response));
}

}  // namespace
}  // namespace chronik::link_kafka
