// SPDX-License-Identifier: Apache-2.0
// Goal: no acks=all succeeds while fewer than min.insync.replicas hold its batch, and each gets one response.
// Method: voters that advance at random, and leaderships that end.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include <random>
#include "kernel/partition/ack_queue.h"

namespace chronik::partition {
namespace {

TEST(AckQueue, SucceedsOnlyWithEnoughCopies) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    std::vector<LogIndex> matches(1 + random() % 5);
    const size_t required = 1 + random() % matches.size();
    const auto copies_of = [&](LogIndex index) {
      return static_cast<size_t>(std::ranges::count_if(matches, [&](LogIndex match) { return match >= index; }));
    };
    AckQueue queue;
    LogIndex committed;
    uint64_t responses = 0;
    for (int step = 0; step < 100; ++step) {
      ++matches[random() % matches.size()].value;
      while (copies_of(committed + 1) > matches.size() / 2) {
        committed = committed + 1;
        queue.Acknowledge(committed, matches.size(), required, {},
                          [&, index = committed](const model::ProduceOutcome& outcome) {
                            EXPECT_EQ(!outcome.error, copies_of(index) >= required) << "seed " << seed;
                            EXPECT_EQ(++responses, index.value) << "seed " << seed;
                          });
      }
      queue.Release(required, copies_of);
      if (random() % 20 == 0) queue.FailCommitted();
    }
    queue.FailCommitted();
    EXPECT_EQ(responses, committed.value);
  }
}

}  // namespace

}  // namespace chronik::partition
