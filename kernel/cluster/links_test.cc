// SPDX-License-Identifier: Apache-2.0
// Goal: messages reach the shard that has their group, coalesced; questions are answered or end with what is known of
// them; nodes that do not belong together do not talk. Method: nodes on one virtual clock over a transport to order.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "kernel/base/log.h"
#include "kernel/cluster/calls.h"
#include "kernel/cluster/links.h"
#include "kernel/cluster/test_transport.h"

namespace chronik::cluster {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr uint64_t kBacklogMax = 10'000;

struct TestNode : LinkEvents {
  TestNode(TestThreads& threads, TestTransport& network, NodeId self, Hello hello = {}) : transport(network), id(self) {
    for (int i = 0; i < 2; ++i) shards.push_back(&threads.Add());
    Links::Options options;
    options.self = self;
    options.shards.assign(shards.begin(), shards.end());
    options.shard_of = [](GroupId group) { return ShardId(static_cast<uint32_t>(group.value % 2)); };
    options.hello = std::move(hello);
    options.backlog_bytes_max = kBacklogMax;
    links = std::make_unique<Links>(std::move(options), *this);
    EXPECT_TRUE(links->Attach(TestTransport::table(), transport.Instance(self)).ok());
    calls = std::make_unique<Calls>(*shards[0], *links, 1);
    transport.Start(self, links->sink());
  }
  ~TestNode() override { transport.Stop(id); }

  void OnMessages(ShardId shard, std::vector<GroupMessage> messages) override {
    EXPECT_TRUE(shards[shard.value]->InThread());
    batches.push_back({shard, messages.size()});
    for (GroupMessage& message : messages) received.push_back(std::move(message));
  }
  void OnHello(NodeId peer, const Hello& hello) override { hellos[peer] = hello; }
  void OnFrame(NodeId from, FrameKind kind, Bytes frame) override { calls->OnFrame(from, kind, frame); }
  void OnPeer(NodeId peer, bool up, bool process_gone, const std::string&) override {
    events.push_back(std::to_string(peer.value) + (up ? " up" : process_gone ? " gone" : " down"));
    if (!up) calls->OnPeerDown(peer);
  }

  // From one shard's thread, within one task.
  void Beat(ShardId shard, NodeId to, std::vector<uint64_t> groups) {
    shards[shard.value]->Post([this, shard, to, groups = std::move(groups)] {
      const ReplicaId self(id, 0);
      const ReplicaId peer(to, 0);
      for (const uint64_t group : groups) {
        links->peers(shard).Send(
            GroupId(group),
            {self, peer, replica::RaftMessage{{self, peer, Term(3), raft::HeartbeatRequest{LogIndex(group), 0}}, {}}});
      }
    });
  }

  TestTransport& transport;
  const NodeId id;
  std::map<NodeId, Hello> hellos;
  std::vector<TestThreads::Thread*> shards;
  std::unique_ptr<Links> links;
  std::unique_ptr<Calls> calls;
  std::vector<std::pair<ShardId, size_t>> batches;
  std::vector<GroupMessage> received;
  std::vector<std::string> events;
};

class LinksTest : public testing::Test {
 protected:
  LinksTest()
      : network_thread_(threads_.Add()),
        network_(network_thread_),
        one_(threads_, network_, NodeId(1)),
        two_(threads_, network_, NodeId(2)) {
    threads_.Run();
  }

  TestThreads threads_;
  TestThreads::Thread& network_thread_;
  TestTransport network_;
  TestNode one_;
  TestNode two_;
};

TEST_F(LinksTest, WhatOneTaskSendsIsOneFrameAndReachesTheShardsOfItsGroups) {
  one_.Beat(ShardId(0), NodeId(2), {2, 3, 4, 6});
  threads_.Run();
  EXPECT_THAT(two_.batches, ElementsAre(std::pair(ShardId(0), 3u), std::pair(ShardId(1), 1u)));
  EXPECT_EQ(one_.links->counters().frames_sent, 1u);
  EXPECT_EQ(one_.links->counters().messages_sent, 4u);
  ASSERT_EQ(two_.received.size(), 4u);
  EXPECT_EQ(two_.received[0].message.from, ReplicaId(1));
  EXPECT_EQ(two_.received[0].message.to, ReplicaId(2));
}

TEST_F(LinksTest, ADetachedTransportGetsNoMoreFrames) {
  one_.Beat(ShardId(0), NodeId(2), {2});
  one_.links->Detach();
  threads_.Run();
  EXPECT_THAT(two_.batches, IsEmpty());
  EXPECT_EQ(one_.links->counters().frames_dropped, 1u);
}

TEST_F(LinksTest, EntriesTravelOnAnotherLaneThanVotesAndHeartbeats) {
  one_.shards[0]->Post([this] {
    const auto send = [this](auto body) {
      one_.links->peers(ShardId(0))
          .Send(GroupId(2), {ReplicaId(1), ReplicaId(2),
                             replica::RaftMessage{{ReplicaId(1), ReplicaId(2), Term(3), std::move(body)}, {}}});
    };
    send(raft::AppendRequest{});
    send(raft::VoteRequest{});
  });
  threads_.Run();
  EXPECT_THAT(network_.lanes, testing::UnorderedElementsAre(CHR_LANE_CONTROL, CHR_LANE_REPLICATION));
}

constexpr size_t kFrameMax = 2 << 20;

// As TestTransport, but it takes no longer frames than it says.
chr_transport TransportWithALimit() {
  chr_transport table = TestTransport::table();
  table.caps = [](void*, chr_transport_caps* out) noexcept -> chr_status {
    *out = {sizeof *out, 0, kFrameMax, kFrameMax, 4096};
    return CHR_OK;
  };
  table.send = [](void* self, uint64_t peer, uint32_t lane, const chr_buf* bufs, size_t count) noexcept -> chr_status {
    size_t size = 0;
    for (size_t i = 0; i < count; ++i) size += bufs[i].size;
    return size > kFrameMax ? CHR_E_INVALID : TestTransport::table().send(self, peer, lane, bufs, count);
  };
  return table;
}

// Sends entries of these sizes from node 1 to node 2 in one task.
void SendEntriesOfSizes(TestNode& from, const std::vector<size_t>& sizes) {
  from.shards[0]->Post([&from, sizes] {
    for (const size_t size : sizes) {
      log::Entry entry;
      entry.meta = {LogIndex(1), Term(3), Offset(0), 0, static_cast<uint32_t>(size), raft::EntryKind::kCommand};
      entry.body = Bytes::Copy(std::string(size, 'x'));
      raft::AppendRequest request;
      request.previous_next_offset = Offset(0);
      from.links->peers(ShardId(0))
          .Send(GroupId(2), {ReplicaId(1), ReplicaId(2),
                             replica::RaftMessage{{ReplicaId(1), ReplicaId(2), Term(3), request}, {entry}}});
    }
  });
}

std::vector<size_t> ReceivedSizes(const TestNode& node) {
  std::vector<size_t> sizes;
  sizes.reserve(node.received.size());
  for (const GroupMessage& received : node.received)
    sizes.push_back(std::get<replica::RaftMessage>(received.message.body).entries.at(0).body.size());
  return sizes;
}

TEST_F(LinksTest, AnEntryThatIsLargerThanAFrameTravelsInPieces) {
  ASSERT_TRUE(one_.links->Attach(TransportWithALimit(), network_.Instance(NodeId(1))).ok());
  for (const size_t size : {kFrameMax - 100, kFrameMax, 5 * kFrameMax}) {
    two_.received.clear();
    SendEntriesOfSizes(one_, {5000, size});
    threads_.Run();
    EXPECT_THAT(ReceivedSizes(two_), ElementsAre(5000, size));
  }
}

TEST_F(LinksTest, PiecesWaitForRoomAndNothingOvertakesThem) {
  ASSERT_TRUE(one_.links->Attach(TransportWithALimit(), network_.Instance(NodeId(1))).ok());
  network_.FillQueues(true);
  SendEntriesOfSizes(one_, {2 * kFrameMax});
  threads_.Run();
  SendEntriesOfSizes(one_, {100, 3 * kFrameMax});
  threads_.Run();
  network_.FillQueues(false);
  EXPECT_THAT(two_.received, IsEmpty());
  std::vector<bool> pieces;
  network_.tamper = [&](NodeId, uint32_t, uint8_t* frame, size_t size) { pieces.push_back(IsPiece({frame, size})); };
  two_.shards[0]->Post([this] { one_.links->sink()->on_writable(one_.links->sink()->ctx, 2, CHR_LANE_REPLICATION); });
  threads_.Run();
  network_.tamper = nullptr;
  EXPECT_THAT(pieces, ElementsAre(true, true, true, true, true, false));
  EXPECT_EQ(ReceivedSizes(two_).at(0), 2 * kFrameMax);
  EXPECT_EQ(one_.links->counters().frames_dropped, 1u) << "a lane holds one large frame at a time";
}

TEST_F(LinksTest, TheNextFrameMovesWaitingPiecesOnIfTheTransportReportsNoRoom) {
  ASSERT_TRUE(one_.links->Attach(TransportWithALimit(), network_.Instance(NodeId(1))).ok());
  network_.FillQueues(true);
  SendEntriesOfSizes(one_, {2 * kFrameMax});
  threads_.Run();
  network_.FillQueues(false);
  SendEntriesOfSizes(one_, {100});
  threads_.Run();
  EXPECT_EQ(ReceivedSizes(two_).at(0), 2 * kFrameMax);
}

TEST_F(LinksTest, AFrameThatIsTooLargeEvenForPiecesIsLoggedNowAndThen) {
  ASSERT_TRUE(one_.links->Attach(TransportWithALimit(), network_.Instance(NodeId(1))).ok());
  static int lines = 0;
  SetLogSink([](LogLevel, const char*, int, std::string_view text) { lines += text.find("too large") != text.npos; });
  ByteChain frame;
  const Bytes part = Bytes::Copy(std::string(1 << 20, 'x'));
  while (frame.size() <= kWholeFrameBytesMax) frame.Append(part);
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(one_.links->Send(NodeId(2), Lane::kForward, frame).ok());
  SetLogSink(nullptr);
  EXPECT_EQ(lines, 4) << "the 1st, 2nd, 4th and 8th";
}

TEST_F(LinksTest, AFullQueueDropsAndCounts) {
  network_.FillQueues(true);
  one_.Beat(ShardId(0), NodeId(2), {2, 4});
  threads_.Run();
  EXPECT_EQ(one_.links->counters().frames_dropped, 1u);
  EXPECT_THAT(two_.received, IsEmpty());
}

TEST_F(LinksTest, PeersComeGoAndDie) {
  network_.Cut(NodeId(1), NodeId(2));
  threads_.Run();
  network_.Heal(NodeId(1), NodeId(2));
  threads_.Run();
  network_.Stop(NodeId(2));
  threads_.Run();
  EXPECT_THAT(one_.events, ElementsAre("2 up", "2 down", "2 up", "2 gone"));
}

TEST_F(LinksTest, AShardThatFallsBehindMakesThePeerWait) {
  two_.shards[0]->Hold(true);
  std::vector<uint64_t> groups(3000, 2);
  one_.Beat(ShardId(0), NodeId(2), groups);
  threads_.Run();
  const std::vector<uint8_t> more(4, 0);
  const chr_buf buf{more.data(), more.size(), nullptr};
  const chr_transport_sink* sink = two_.links->sink();
  EXPECT_EQ(sink->on_frame(sink->ctx, 1, CHR_LANE_REPLICATION, &buf, 1), CHR_E_BUSY);
  EXPECT_THAT(network_.resumed, IsEmpty());
  two_.shards[0]->Hold(false);
  threads_.Run();
  EXPECT_THAT(network_.resumed, ElementsAre(std::pair(NodeId(1), CHR_LANE_REPLICATION)));
}

TEST_F(LinksTest, AMalformedFrameIsCountedAndNothingOfItIsDelivered) {
  const std::vector<uint8_t> bytes{kFrameVersion, static_cast<uint8_t>(FrameKind::kMessages), 5, 2, 3, 1, 0, 99};
  const chr_buf buf{bytes.data(), bytes.size(), nullptr};
  const chr_transport_sink* sink = two_.links->sink();
  EXPECT_EQ(sink->on_frame(sink->ctx, 1, CHR_LANE_CONTROL, &buf, 1), CHR_OK);
  threads_.Run();
  EXPECT_EQ(two_.links->counters().frames_refused, 1u);
  EXPECT_THAT(two_.received, IsEmpty());
}

TEST_F(LinksTest, NodesOfTwoClustersDoNotTalkAndSayWhy) {
  network_.Cut(NodeId(1), NodeId(2));
  threads_.Run();
  one_.links->SetClusterId("red");
  two_.links->SetClusterId("blue");
  network_.Heal(NodeId(1), NodeId(2));
  threads_.Run();
  EXPECT_EQ(one_.events.back(), "2 down");
  EXPECT_THAT(network_.last_refusal, testing::AllOf(HasSubstr("red"), HasSubstr("blue"), HasSubstr("cluster.peers")));
}

TEST_F(LinksTest, NodesWithoutACommonVersionDoNotTalk) {
  Hello newer;
  newer.version_min = newer.version_max = 9;
  newer.software = "chronik 9";
  TestNode three(threads_, network_, NodeId(3), newer);
  threads_.Run();
  EXPECT_THAT(three.events, IsEmpty());
  EXPECT_THAT(network_.last_refusal, testing::AllOf(HasSubstr("9 to 9"), HasSubstr("1 to 2")));
}

class LivesTest : public LinksTest {
 protected:
  static Hello Life(uint64_t incarnation, std::optional<uint32_t> generation) {
    Hello hello;
    hello.incarnation = incarnation;
    hello.generation = generation;
    return hello;
  }
  bool Connects(const Hello& hello) {
    TestNode three(threads_, network_, NodeId(3), hello);
    threads_.Run();
    const bool connected = one_.hellos.contains(NodeId(3)) && one_.hellos[NodeId(3)] == hello && !three.events.empty();
    network_.Stop(NodeId(3));
    threads_.Run();
    one_.hellos.clear();
    return connected;
  }
  // Why node 1 refuses who presents himself so as node 3; empty: it does not.
  std::string Refusal(const Hello& hello, std::string_view identity = "") {
    const std::vector<uint8_t> bytes = EncodeHello(hello);
    chr_error error{};
    error.struct_size = sizeof error;
    const chr_transport_sink& sink = *one_.links->sink();
    const chr_status status = sink.on_hello(sink.ctx, 3, {identity.data(), identity.size()},
                                            {reinterpret_cast<const char*>(bytes.data()), bytes.size()}, &error);
    threads_.Run();
    return status < 0 ? error.message : "";
  }
};

TEST_F(LivesTest, ADataDirectoryThatWasReplacedIsRefusedAndTheNextOneIsNot) {
  one_.links->SetPresentLife(NodeId(3), 200, 1);
  EXPECT_FALSE(Connects(Life(100, 0)));
  EXPECT_THAT(network_.last_refusal, HasSubstr("taken the place"));
  EXPECT_TRUE(Connects(Life(200, 1)));
  EXPECT_TRUE(Connects(Life(300, std::nullopt))) << "it asks to join, having promised nothing";
  EXPECT_TRUE(Connects(Life(300, 2))) << "it joined, and this node has not heard of it yet";
}

TEST_F(LivesTest, TwoDataDirectoriesAreNotOneNodeAtATime) {
  TestNode three(threads_, network_, NodeId(3), Life(100, 0));
  threads_.Run();
  EXPECT_THAT(Refusal(Life(200, std::nullopt)), HasSubstr("is in use"));
}

TEST_F(LivesTest, ARefusalTakesNoNodeDownAndOpensNoDoor) {
  TestNode three(threads_, network_, NodeId(3), Life(100, 0));
  threads_.Run();
  const chr_transport_sink& sink = *one_.links->sink();
  const std::string why = "refused by us";
  sink.on_peer(sink.ctx, 3, 0, CHR_E_DENIED, {why.data(), why.size()});
  threads_.Run();
  EXPECT_EQ(one_.events.back(), "3 up");
  EXPECT_THAT(Refusal(Life(200, std::nullopt)), HasSubstr("is in use"));
}

TEST_F(LivesTest, OfTwoThatGreetAtTheSameTimeOnePasses) {
  EXPECT_EQ(Refusal(Life(100, 0)), "");
  EXPECT_THAT(Refusal(Life(200, 0)), HasSubstr("is in use"));
  EXPECT_EQ(Refusal(Life(100, 0)), "") << "on its next connection";
  threads_.Advance(std::chrono::minutes(1));
  EXPECT_EQ(Refusal(Life(200, 0)), "") << "the first never connected";
}

TEST_F(LivesTest, ACertificateOfOneNodeIsNoneOfAnother) {
  EXPECT_THAT(Refusal(Life(100, 0), "chronik-node-2"), HasSubstr("chronik-node-2"));
  EXPECT_THAT(Refusal(Life(100, 0), "chronik-node-33"), HasSubstr("chronik-node-33"));
  EXPECT_EQ(Refusal(Life(100, 0), "chronik-node-3"), "");
  EXPECT_EQ(Refusal(Life(100, 0), "broker.example.org"), "") << "a name of no node may be any";
}

class StrangersTest : public LinksTest {
 protected:
  // Why node 1 refuses who presents himself so; empty: it does not.
  std::string Greet(uint64_t id, const std::string& cluster) {
    Hello hello;
    hello.cluster_id = cluster;
    const std::vector<uint8_t> bytes = EncodeHello(hello);
    chr_error error{};
    error.struct_size = sizeof error;
    const chr_transport_sink& sink = *one_.links->sink();
    const chr_status status =
        sink.on_hello(sink.ctx, id, {"", 0}, {reinterpret_cast<const char*>(bytes.data()), bytes.size()}, &error);
    return status < 0 ? error.message : "";
  }
  uint64_t LetIn(uint64_t first, uint64_t count) {
    uint64_t passed = 0;
    for (uint64_t id = first; id < first + count; ++id) passed += Greet(id, "") == "" ? 1 : 0;
    return passed;
  }
};

TEST_F(StrangersTest, HaveOneLogLineASecondOfWhichTheyCannotMakeTwo) {
  one_.links->SetClusterId("ours");
  static std::vector<std::string> lines;
  SetLogSink([](LogLevel, const char*, int, std::string_view text) { lines.emplace_back(text); });
  for (uint64_t id = 100; id < 200; ++id) EXPECT_NE(Greet(id, std::to_string(id) + "\nE2026 a forged line"), "");
  threads_.Advance(std::chrono::seconds(1));
  EXPECT_NE(Greet(100, "another"), "");
  SetLogSink(nullptr);
  EXPECT_THAT(lines, ElementsAre(HasSubstr("cluster 100?E2026"), HasSubstr("cluster another")));
}

TEST_F(StrangersTest, AreLetInByTheFewUntilTheyCanBeReachedOrAreGivenUp) {
  const uint64_t few = LetIn(100, 1000);
  EXPECT_GT(few, 0u);
  EXPECT_LT(few, 100u);
  EXPECT_THAT(Greet(5000, ""), HasSubstr("too many"));
  EXPECT_EQ(Greet(2, ""), "") << "it is connected";
  EXPECT_TRUE(one_.links->SetPeer(NodeId(5000), "host:1").ok());
  EXPECT_EQ(Greet(5000, ""), "") << "it was named";
  one_.links->RemovePeer(NodeId(100));
  EXPECT_EQ(LetIn(6000, 10), 1u);
  one_.links->SetPresentLife(NodeId(101), 0, 1);
  EXPECT_EQ(LetIn(7000, 10), 1u) << "it is a member now";
}

TEST(HelloTest, SurvivesItsEncodingAndRefusesWhatIsNone) {
  const Hello hello{1, 3, 77, "cluster", "chronik 0.5.0", "host:9192", 4, 5, 6};
  std::vector<uint8_t> bytes = EncodeHello(hello);
  EXPECT_EQ(*DecodeHello(bytes), hello);
  bytes.push_back(0);  // a later version's field
  EXPECT_EQ(*DecodeHello(bytes), hello);
  bytes.pop_back();
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(DecodeHello({bytes.data(), size}).ok()) << size;
  bytes[0] ^= 1;
  EXPECT_FALSE(DecodeHello(bytes).ok());
}

TEST(HelloTest, AReleaseBeforeTheOldestIsRefusedByName) {
  Hello hello;
  hello.software = "chronik 0.4.0";
  std::vector<uint8_t> bytes = EncodeHello(hello);
  const size_t revision_at = bytes.size() - (3 * sizeof(uint16_t));
  ASSERT_EQ(bytes[revision_at], 3) << "release 0.5.0 reads it";
  bytes[revision_at] = 2;
  for (const size_t size : {bytes.size(), revision_at}) {  // the first release sends no revision
    const Result<Hello> decoded = DecodeHello({bytes.data(), size});
    ASSERT_FALSE(decoded.ok());
    EXPECT_EQ(decoded.error().code, ErrorCode::kUnsupportedVersion);
    EXPECT_THAT(decoded.error().message, testing::AllOf(HasSubstr("chronik 0.4.0"), HasSubstr("0.5.0 or later")));
  }
}

class CallsTest : public LinksTest {
 protected:
  CallsTest() {
    two_.calls->Handle(Method::kProposeMetadata, [this](NodeId, ByteView request, Calls::Answer answer) {
      asked_ = std::string(AsText(request));
      answer_ = std::move(answer);
    });
  }
  void Ask(NodeId to) {
    one_.shards[0]->Post([this, to] {
      one_.calls->Call(to, Method::kProposeMetadata, AsBytes("question"), std::chrono::seconds(5),
                       [this](Result<Bytes> result) { results_.push_back(std::move(result)); });
    });
    threads_.Run();
  }

  std::string asked_;
  Calls::Answer answer_;
  std::vector<Result<Bytes>> results_;
};

TEST_F(CallsTest, AQuestionIsAnswered) {
  Ask(NodeId(2));
  EXPECT_EQ(asked_, "question");
  EXPECT_THAT(results_, IsEmpty());
  two_.shards[0]->Post([this] { answer_(Bytes::Copy("answer")); });
  threads_.Run();
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].value().text(), "answer");
  threads_.Advance(std::chrono::minutes(1));
  EXPECT_EQ(results_.size(), 1u);
}

TEST_F(CallsTest, AnErrorKeepsItsCodeAndText) {
  Ask(NodeId(2));
  two_.shards[0]->Post([this] { answer_(Error{ErrorCode::kTopicExists, "topic 'a' exists"}); });
  threads_.Run();
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kTopicExists);
  EXPECT_EQ(results_[0].error().message, "topic 'a' exists");
}

TEST_F(CallsTest, SilenceAndALostConnectionLeaveTheOutcomeUnknown) {
  Ask(NodeId(2));
  threads_.Advance(std::chrono::seconds(5));
  Ask(NodeId(2));
  network_.Stop(NodeId(2));
  threads_.Run();
  ASSERT_EQ(results_.size(), 2u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kTimedOut);
  EXPECT_EQ(results_[1].error().code, ErrorCode::kTimedOut);
}

TEST_F(CallsTest, WhoCannotBeReachedWasSurelyNotAsked) {
  Ask(NodeId(9));
  threads_.Advance(Duration(0));
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kNotLeader);
}

TEST_F(CallsTest, AMethodThatIsNotKnownIsSaidToBe) {
  one_.shards[0]->Post([this] {
    one_.calls->Call(NodeId(2), static_cast<Method>(7), {}, std::chrono::seconds(5),
                     [this](Result<Bytes> result) { results_.push_back(std::move(result)); });
  });
  threads_.Run();
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kUnsupportedVersion);
}

TEST_F(CallsTest, ANoticeArrives) {
  std::string notice;
  two_.calls->Handle(Topic::kClaims, [&](NodeId from, ByteView bytes) {
    notice = std::to_string(from.value) + std::string(AsText(bytes));
  });
  one_.shards[0]->Post([this] { one_.calls->Notify(NodeId(2), Topic::kClaims, AsBytes(" leads")); });
  threads_.Run();
  EXPECT_EQ(notice, "1 leads");
}

}  // namespace
}  // namespace chronik::cluster
