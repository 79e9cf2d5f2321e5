// SPDX-License-Identifier: Apache-2.0
// Goal: threads and connections come with the load and keep the order.
// Method: real instances on loopback under a simulated clock; the test itself dials where single frames matter.
#include <chronik/sdk/testing/fake_host.h>
#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/write.hpp>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "plugins/transport_tcp/scaling.h"
#include "plugins/transport_tcp/send_queue.h"
#include "plugins/transport_tcp/socket.h"
#include "plugins/transport_tcp/transport.h"

namespace chronik_transport_tcp {
namespace {

namespace asio = boost::asio;
namespace sdk = chronik::sdk;

size_t IoThreadCount() {
  size_t count = 0;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::string name;
    std::ifstream(task.path() / "comm") >> name;
    if (name.starts_with("tcp-io")) ++count;
  }
  return count;
}

// An instance and its host, which expects frames that begin with 0, 1, 2 and so on.
class Node {
 public:
  explicit Node(uint64_t id) {
    chr_transport_sink sink{};
    sink.ctx = this;
    sink.node_id = id;
    sink.hello = [](void*, void*, size_t) noexcept { return size_t{0}; };
    sink.on_hello = [](void*, uint64_t, chr_str, chr_str, chr_error*) noexcept -> chr_status { return CHR_OK; };
    sink.on_writable = [](void*, uint64_t, uint32_t) noexcept {};
    sink.on_peer = [](void* ctx, uint64_t, int32_t up, chr_status, chr_str) noexcept {
      static_cast<Node*>(ctx)->Change([up](Node& node) { node.up_ = up != 0; });
    };
    sink.on_frame = [](void* ctx, uint64_t, uint32_t, const chr_buf* bufs, size_t) noexcept -> chr_status {
      const uint64_t number = std::stoull(std::string(static_cast<const char*>(bufs->data), bufs->size));
      static_cast<Node*>(ctx)->Change([number](Node& node) { EXPECT_EQ(number, node.received_++); });
      return CHR_OK;
    };
    transport_.Start(sdk::TransportSink(sink));
  }

  TcpTransport& transport() { return transport_; }
  sdk::testing::FakeHost& host() { return fake_; }
  void AwaitUp() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return up_; });
  }
  void AwaitFrames(uint64_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return received_ >= count; });
  }

 private:
  template <class Fn>
  void Change(Fn fn) {
    const std::scoped_lock lock(mutex_);
    fn(*this);
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  bool up_ = false;
  uint64_t received_ = 0;
  sdk::testing::FakeHost fake_{{.option_table = kOptions,
                                .options = {{"idle_timeout", "10m"}, {"connect_timeout", "5m"}},
                                .simulated_time = true}};
  sdk::Host host_{fake_.raw()};
  TcpTransport transport_{host_};
};

class GrowthTest : public testing::Test {
 protected:
  static constexpr size_t kSenders = 8;

  GrowthTest() {
    from_.transport().SetPeer(2, to_.transport().BoundAddress());
    from_.AwaitUp();
    while (senders_.size() < kSenders) senders_.emplace_back(1);
  }

  // Each sender sends so many frames in one period. The threads take turns, so all frames have one order.
  void Period(size_t frames, size_t frame_bytes) {
    for (asio::thread_pool& sender : senders_) {
      asio::post(sender, [this, frames, frame_bytes] {
        for (size_t frame = 0; frame < frames; ++frame) Send(frame_bytes);
      });
    }
    expected_ += kSenders * frames;
    to_.AwaitFrames(expected_);
    from_.host().Advance(LoadMeter::kPeriodNs);
  }

 private:
  void Send(size_t frame_bytes) {
    const std::scoped_lock lock(mutex_);
    std::string frame = std::to_string(sent_++);
    frame.resize(frame_bytes, ' ');
    const chr_buf buf{frame.data(), frame.size(), nullptr};
    EXPECT_EQ(from_.transport().Send(2, CHR_LANE_REPLICATION, {&buf, 1}), CHR_OK);
  }

  Node from_{1};
  Node to_{2};
  std::mutex mutex_;
  uint64_t sent_ = 0;
  uint64_t expected_ = 0;
  std::deque<asio::thread_pool> senders_;  // of one thread each
};

TEST_F(GrowthTest, AQuietLaneStartsNoThread) {
  for (int period = 0; period < 10; ++period) Period(1, 100);
  EXPECT_EQ(IoThreadCount(), 0u);
}

// Four threads, and one peer: two stripes, each on a thread of its own.
TEST_F(GrowthTest, ABusyLaneGetsStripesAndKeepsItsOrder) {
  for (int period = 0; period < 500 && IoThreadCount() < 2; ++period) Period(16, 50'000);
  for (int period = 0; period < 5; ++period) Period(16, 50'000);
  EXPECT_EQ(IoThreadCount(), 2u);
}

// The dialler's end of one connection, in clear text.
class RawConnection {
 public:
  RawConnection(asio::io_context& loop, const std::string& address) : socket_(loop) {
    socket_.connect({asio::ip::address_v4::loopback(), sdk::ParseAddress("address", address).port});
  }

  void Send(Kind kind, uint64_t id, const std::string& body) {
    const HeaderBytes header = EncodeHeader(MakeFrame(kind, id, body).header);
    asio::write(socket_, std::array{asio::buffer(header), asio::buffer(body)});
  }
  // The body of the next frame; nullopt if the listener has closed the connection.
  std::optional<std::vector<std::byte>> Receive() {
    HeaderBytes header;
    error_code ec;
    asio::read(socket_, asio::buffer(header), ec);
    if (ec) return std::nullopt;
    std::vector<std::byte> body(DecodeHeader(header)->body_bytes);
    asio::read(socket_, asio::buffer(body));
    return body;
  }

 private:
  tcp::socket socket_;
};

class ListenerTest : public testing::Test {
 protected:
  void Greet() {
    RawConnection& control = Connect();
    control.Send(Kind::kHello, 0, Encode(Hello{.node_id = 1, .wanted_id = 2, .hello = {}}));
    welcome_ = DecodeWelcome(control.Receive().value()).value();
    for (uint8_t lane = 1; lane <= CHR_LANE_COUNT; ++lane) EXPECT_TRUE(AttachTo(lane));
  }
  bool AttachTo(uint8_t lane) {
    RawConnection& connection = Connect();
    connection.Send(Kind::kAttach, 0, Encode(Attach{lane, welcome_.token}));
    return connection.Receive().has_value();
  }
  RawConnection& Connect() { return connections_.emplace_back(loop_, node_.transport().BoundAddress()); }

  Node node_{2};
  asio::io_context loop_;
  std::deque<RawConnection> connections_;  // the first four by lane
  Welcome welcome_;
};

TEST_F(ListenerTest, RefusesADiallerOfVersionOne) {
  RawConnection& control = Connect();
  control.Send(Kind::kHello, 0,
               Encode(Hello{.version_min = 1, .version_max = 1, .node_id = 1, .wanted_id = 2, .hello = {}}));
  EXPECT_TRUE(DecodeEnding(control.Receive().value()).value().text.ends_with("release 0.5.0 or later"));
}

TEST_F(ListenerTest, OrdersTheFramesOfTwoStripesAndEndsTheSessionAtARepeatedOne) {
  Greet();
  ASSERT_TRUE(AttachTo(CHR_LANE_REPLICATION));
  RawConnection& stripe = connections_.back();
  stripe.Send(Kind::kFrame, 2, "1");
  stripe.Send(Kind::kPing, 7, "");
  ASSERT_TRUE(stripe.Receive());
  connections_[CHR_LANE_REPLICATION].Send(Kind::kFrame, 1, "0");
  node_.AwaitFrames(2);
  stripe.Send(Kind::kFrame, 2, "1");
  EXPECT_FALSE(connections_[CHR_LANE_CONTROL].Receive());
}

TEST_F(ListenerTest, RejectsAStripeThatItCannotUseAndKeepsTheSession) {
  Greet();
  for (size_t stripes = 1; stripes < kStripesMax; ++stripes) ASSERT_TRUE(AttachTo(CHR_LANE_FORWARD));
  EXPECT_FALSE(AttachTo(CHR_LANE_FORWARD));
  EXPECT_FALSE(AttachTo(CHR_LANE_COUNT));
  welcome_.token[0] ^= std::byte{1};
  EXPECT_FALSE(AttachTo(CHR_LANE_REPLICATION));
  EXPECT_EQ(node_.host().Metric("chronik_transport_tcp_rejects_total"), 3);
  connections_[CHR_LANE_FORWARD].Send(Kind::kFrame, 1, "0");
  node_.AwaitFrames(1);
}

}  // namespace
}  // namespace chronik_transport_tcp
