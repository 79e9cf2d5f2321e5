// SPDX-License-Identifier: Apache-2.0
// Goal: a lane with several connections keeps its order and its bounds, and gets them only under load. Method: the
// classes that decide, without sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "plugins/transport_tcp/inlet.h"
#include "plugins/transport_tcp/outlet.h"
#include "plugins/transport_tcp/scaling.h"

namespace chronik_transport_tcp {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr uint64_t kMiB = 1 << 20;

TEST(Scaling, LeavesASmallNodeOnItsLoop) {
  EXPECT_EQ((Scaling{.senders = 3, .peers = 2}).StripesFor(1000 * kMiB), 0u);
  EXPECT_EQ((Scaling{.io_threads = 1, .senders = 32, .peers = 2}).StripesFor(1000 * kMiB), 0u);
}

TEST(Scaling, AddsStripesWithTheLoadUntilAllThreadsAreUsed) {
  const Scaling scaling{.senders = 32, .peers = 2};
  EXPECT_EQ(scaling.threads_max(), 16u);
  EXPECT_EQ(scaling.StripesFor(3 * kMiB), 0u);
  EXPECT_EQ(scaling.StripesFor(4 * kMiB), 1u);
  EXPECT_EQ(scaling.StripesFor(9 * kMiB), 2u);
  EXPECT_EQ(scaling.StripesFor(1000 * kMiB), 4u);
}

TEST(Scaling, MovesTheLanesOfManyPeersSoonerAndAddsNoConnections) {
  const Scaling scaling{.senders = 32, .peers = 64};
  EXPECT_EQ(scaling.StripesFor(kMiB), 1u);
  EXPECT_EQ(scaling.StripesFor(1000 * kMiB), 1u);
}

TEST(Scaling, UsesConfiguredThreadsWithoutLoad) {
  EXPECT_EQ((Scaling{.io_threads = 8, .peers = 2}).StripesFor(0), 2u);
  EXPECT_EQ((Scaling{.io_threads = 256, .peers = 1}).StripesFor(0), kStripesMax);
}

TEST(LoadMeter, ReportsWholePeriodsOnly) {
  LoadMeter meter(0);
  EXPECT_EQ(meter.Update(1000, LoadMeter::kPeriodNs - 1), 0u);
  EXPECT_EQ(meter.Update(1000, LoadMeter::kPeriodNs), 2000u);
  EXPECT_EQ(meter.Update(1000, 2 * LoadMeter::kPeriodNs), 0u);
}

TEST(ReorderWindow, BoundsEarlyFramesAndAlwaysAdmitsTheNext) {
  ReorderWindow<int> window(1000 + kFrameCostBytes);
  EXPECT_EQ(window.Admit(2, 1000), Admission::kAdmitted);
  EXPECT_TRUE(window.has_early_frames());
  EXPECT_EQ(window.Admit(3, 1), Admission::kWait);
  EXPECT_EQ(window.Admit(1, 5000), Admission::kAdmitted);
  window.Put(2, 20);
  EXPECT_EQ(window.Front(), nullptr);
  window.Put(1, 10);
  EXPECT_EQ(*window.Front(), 10);
  window.Pop();
  EXPECT_EQ(*window.Front(), 20);
  window.Pop();
  EXPECT_EQ(window.Admit(4, 1000), Admission::kAdmitted);
}

TEST(ReorderWindow, RejectsANumberThatItHasSeen) {
  ReorderWindow<int> window(kMiB);
  ASSERT_EQ(window.Admit(1, 1), Admission::kAdmitted);
  EXPECT_EQ(window.Admit(1, 1), Admission::kRepeated);
  window.Put(1, 10);
  window.Pop();
  EXPECT_EQ(window.Admit(1, 1), Admission::kRepeated);
}

struct InletTest : testing::Test {
  chr_transport_sink RawSink() {
    chr_transport_sink raw{};
    raw.ctx = this;
    raw.on_frame = [](void* ctx, uint64_t, uint32_t, const chr_buf* bufs, size_t) noexcept {
      auto& test = *static_cast<InletTest*>(ctx);
      test.offered.emplace_back(static_cast<const char*>(bufs->data), bufs->size);
      return test.answer();
    };
    return raw;
  }
  Admission Arrive(uint64_t id, std::string_view text) {
    const OutFrame frame = MakeFrame(Kind::kFrame, id, text);
    const Admission admission = inlet.Admit(frame.header, wake);
    if (admission == Admission::kAdmitted) inlet.Put(id, frame.body.front(), wake);
    return admission;
  }

  std::vector<std::string> offered;
  std::function<chr_status()> answer = [] { return CHR_OK; };
  int wakes = 0;
  Inlet::Wake wake = [this] { ++wakes; };
  chronik::sdk::TransportSink sink{RawSink()};
  Inlet inlet{sink, 2, CHR_LANE_REPLICATION, 2 * (1 + kFrameCostBytes)};
};

TEST_F(InletTest, DeliversInOrderAndWakesAStripeThatWasTooFarAhead) {
  Arrive(3, "c");
  Arrive(2, "b");
  EXPECT_EQ(Arrive(4, "d"), Admission::kWait);
  EXPECT_THAT(offered, IsEmpty());
  Arrive(1, "a");
  EXPECT_THAT(offered, ElementsAre("a", "b", "c"));
  EXPECT_EQ(wakes, 1);
}

TEST_F(InletTest, KeepsARefusedFrameUntilTheHostResumes) {
  answer = [] { return CHR_E_BUSY; };
  Arrive(1, "a");
  EXPECT_EQ(Arrive(2, "b"), Admission::kWait);
  inlet.Deliver(wake);
  EXPECT_THAT(offered, ElementsAre("a"));
  answer = [] { return CHR_OK; };
  inlet.Resume();
  EXPECT_EQ(wakes, 2);
  inlet.Deliver(wake);
  EXPECT_THAT(offered, ElementsAre("a", "a"));
}

TEST_F(InletTest, HonoursAResumeThatOvertakesTheRefusal) {
  answer = [this] {
    if (offered.size() > 1) return CHR_OK;
    inlet.Resume();
    return CHR_E_BUSY;
  };
  Arrive(1, "a");
  EXPECT_THAT(offered, ElementsAre("a", "a"));
}

TEST_F(InletTest, LeavesAFrameToTheDeliveryInProgress) {
  answer = [this] {
    if (offered.size() == 1) {
      Arrive(2, "b");
      EXPECT_THAT(offered, ElementsAre("a"));
    }
    return CHR_OK;
  };
  Arrive(1, "a");
  EXPECT_THAT(offered, ElementsAre("a", "b"));
}

TEST_F(InletTest, DeliversNothingAfterClose) {
  const OutFrame frame = MakeFrame(Kind::kFrame, 1, "a");
  ASSERT_EQ(inlet.Admit(frame.header, wake), Admission::kAdmitted);
  inlet.Close();
  inlet.Put(1, frame.body.front(), wake);
  EXPECT_THAT(offered, IsEmpty());
}

struct OutletTest : testing::Test {
  OutletTest() {
    for (int writer = 0; writer < 2; ++writer) outlet.AddWriter([this, writer] { woken.push_back(writer); });
  }
  chr_status Push(size_t bytes) { return outlet.Push(MakeFrame(Kind::kFrame, 0, std::string(bytes, 'x'))); }
  std::vector<OutFrame> Take(size_t writer) {
    std::vector<OutFrame> batch;
    outlet.Take(writer, batch);
    return batch;
  }

  std::vector<int> woken;
  Outlet outlet{kMiB};
};

TEST_F(OutletTest, NumbersSmallFramesAndWakesOneWriterForAll) {
  Push(10);
  Push(10);
  EXPECT_THAT(woken, ElementsAre(0));
  const auto batch = Take(0);
  ASSERT_EQ(batch.size(), 2u);
  EXPECT_EQ(batch[0].header.id, 1u);
  EXPECT_EQ(batch[1].header.id, 2u);
}

TEST_F(OutletTest, WakesAnotherWriterForABacklog) {
  Push(10);
  Push(Outlet::kShareWork);
  EXPECT_THAT(woken, ElementsAre(0, 1));
}

TEST_F(OutletTest, PassesTheTurnAfterAShare) {
  Push(Outlet::kShareWork);
  Take(0);
  EXPECT_THAT(Take(0), IsEmpty());
  Push(10);
  EXPECT_THAT(woken, ElementsAre(0, 1));
}

TEST_F(OutletTest, BoundsTheBytesOfAllWritersTogether) {
  Push(400'000);
  Push(400'000);
  const auto first = Take(0);
  const auto second = Take(1);
  EXPECT_EQ(Push(400'000), CHR_E_BUSY);
  EXPECT_TRUE(outlet.Written(second));
  EXPECT_FALSE(outlet.Written(first));
  EXPECT_EQ(Push(400'000), CHR_OK);
}

}  // namespace
}  // namespace chronik_transport_tcp
