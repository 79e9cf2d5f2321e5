// SPDX-License-Identifier: Apache-2.0
// Goal: a client that does not read keeps only its share of the memory that Linux has for sockets.
#include <gtest/gtest.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <filesystem>

#include "kernel/server/test_server.h"

namespace chronik::server {
namespace {

class SendBacklogTest : public ServerTest {
 protected:
  // Returns the longest queue of unsent bytes among the sockets of this process.
  static int LongestBacklog() {
    int longest = 0;
    for (const auto& file : std::filesystem::directory_iterator("/proc/self/fd")) {
      int unsent = 0;
      if (::ioctl(std::stoi(file.path().filename()), SIOCOUTQNSD, &unsent) == 0) longest = std::max(longest, unsent);
    }
    return longest;
  }
};

TEST_F(SendBacklogTest, AStalledClientKeepsItsShareAndGetsItsResponseLater) {
  constexpr int kShare = 128 << 10;
  Start({.send_backlog_bytes_max = kShare});
  Client client(port_, 64 << 10);
  ASSERT_TRUE(client.Ask("large-request"));
  ASSERT_TRUE(requests_.Came(1));
  const std::string body(16 << 20, 'x');
  Answer(0, body);
  OnShard(0, [] {});  // the shard has begun to write
  const int backlog = LongestBacklog();
  EXPECT_GT(backlog, 0);
  EXPECT_LE(backlog, 2 * kShare);  // the last packet may pass the limit
  EXPECT_TRUE(client.Read() == body);
}

}  // namespace
}  // namespace chronik::server
