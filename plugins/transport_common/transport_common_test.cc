// SPDX-License-Identifier: Apache-2.0
#include <chronik/sdk/testing/fake_host.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "plugins/transport_common/peer_status.h"
#include "plugins/transport_common/peer_table.h"
#include "plugins/transport_common/settings.h"

namespace chronik_transport_common {
namespace {

using Reports = std::vector<std::string>;

chr_transport_sink SinkInto(Reports& reports) {
  chr_transport_sink sink{};
  sink.ctx = &reports;
  sink.on_peer = [](void* ctx, uint64_t, int32_t up, chr_status, chr_str why) noexcept {
    static_cast<Reports*>(ctx)->push_back(up != 0 ? "up" : std::string(why.data, why.size));
  };
  return sink;
}

struct PeerStatusTest : testing::Test {
  Reports reports;
  chronik::sdk::testing::FakeHost fake;
  chronik::sdk::Host host{fake.raw()};
  QuietLog log{host};
  chronik::sdk::TransportSink sink{SinkInto(reports)};
  PeerStatus status{sink, log, 2};
  Loss reset{CHR_E_IO, "reset"};
};

TEST_F(PeerStatusTest, ReportsTheLossOfBothSessionsOnce) {
  status.OnUp();
  EXPECT_TRUE(status.OnInboundDown(reset));
  status.OnDown(reset);
  EXPECT_EQ(reports, (Reports{"up", "reset"}));
}

TEST_F(PeerStatusTest, ReportsAFailedDialAgainOnlyForANewReason) {
  status.OnDialFailed(reset);
  status.OnDialFailed(reset);
  status.OnDialFailed({CHR_E_IO, "refused"});
  EXPECT_EQ(reports, (Reports{"reset", "refused"}));
}

TEST_F(PeerStatusTest, ARefusedStrangerDoesNotTakeAConnectedPeerDown) {
  status.OnUp();
  status.OnInboundRefused(reset, true);
  EXPECT_EQ(reports, Reports{"up"});
}

TEST(PeerTableTest, KeepsAPeerUntilItIsTaken) {
  PeerTable<std::pair<int, uint64_t>> table;
  int env = 0;
  const auto peer = table.FindOrAdd(env, 2);
  EXPECT_EQ(table.FindOrAdd(env, 2), peer);
  EXPECT_EQ(table.Take(2), peer);
  EXPECT_EQ(table.Find(2), nullptr);
}

TEST(TransportSettingsTest, ListensOnLoopbackByDefault) {
  EXPECT_EQ(chronik::sdk::ParseAddress("listen", kListenOption.dflt).host, "127.0.0.1");
}

}  // namespace
}  // namespace chronik_transport_common
