// SPDX-License-Identifier: Apache-2.0
// Goal: messages keep the bytes that released nodes send and expect. Method: each is encoded, compared, decoded and
// encoded again; every truncation is decoded.
#include <gtest/gtest.h>

#include <string>

#include "kernel/cluster/rpc_messages.h"

namespace chronik::cluster {
namespace {

std::string HexOf(ByteView bytes) {
  std::string text;
  for (const uint8_t byte : bytes) text += {"0123456789abcdef"[byte >> 4], "0123456789abcdef"[byte & 15]};
  return text;
}

template <class Message>
void ExpectBytes(const Message& message, std::string hex) {
  std::erase(hex, ' ');
  const Bytes bytes = Encode(message);
  EXPECT_EQ(HexOf(bytes), hex);
  const Result<Message> decoded = Decode<Message>(bytes);
  ASSERT_TRUE(decoded.ok()) << hex;
  EXPECT_EQ(HexOf(Encode(*decoded)), hex);
  for (size_t size = 0; size < bytes.size(); ++size) {
    const Result<Message> part = Decode<Message>(bytes.view().first(size));
    EXPECT_TRUE(!part.ok() || Encode(*part).size() == size) << hex << " cut to " << size;
  }
}

const std::string kZeroTopicId(32, '0');

TEST(RpcMessages, HalfBrokenNodes) {
  using namespace std::chrono_literals;
  ExpectBytes(model::Vitals{WallTime(1ms), 2, {{"a", 300us}}}, "0100000000000000 02 01 01000000 61 ac02");
  ExpectBytes(model::StrayBatch{{{}, PartitionId(1), GroupId(2)},
                                Bytes::Copy(std::string("r")),
                                true,
                                model::Sender{"a", "b", "c"},
                                model::LogPlace{Offset(3), 4}},
              kZeroTopicId + "01000000 0200000000000000 01 01 0100000061 0100000062 0100000063" +
                  "01 0300000000000000 04000000 72");
}

TEST(RpcMessages, Metadata) {
  ExpectBytes(Proposed{{.index = LogIndex(300), .term = Term(2)}}, "ac02 02");
  ExpectBytes(LogEnd{Term(2), LogIndex(300)}, "02 ac02");
  ExpectBytes(model::QuorumReport{{NodeId(1), 2}, LogIndex(3), {{NodeId(4), LogIndex(5), true, -1}}},
              "01 02 03 01 04 05 01 00");
  ExpectBytes(RetiredNotice{7}, "07");
}

TEST(RpcMessages, ConsumerLag) {
  ExpectBytes(HighWatermarksRequest{{GroupId(2), GroupId(300)}}, "02 02 ac02");
  ExpectBytes(HighWatermarksResponse{{{GroupId(2), Offset(300)}}}, "01 02 ac02");
  ExpectBytes(model::GroupsReport{{{"g", "c", "E", NodeId(3), {{"t", 5, false}}}}, true},
              "01 01 0100000067 0100000063 0100000045 03 01 0100000074 05 00");
}

TEST(RpcMessages, Join) {
  using Standing = model::JoinResponse::Standing;
  ExpectBytes(model::JoinRequest{1, "h", 9092, "r", "a"}, "0100000000000000 0100000068 8423 0100000072 0100000061");
  ExpectBytes(model::JoinResponse{Standing::kFounding, {NodeId(1), NodeId(2)}, 0}, "01 02 01 02");
  ExpectBytes(model::JoinResponse{Standing::kMember, {}, 3}, "02 03");
  ExpectBytes(model::JoinResponse{Standing::kMember, {}, 3, "c"}, "02 03 0100000063");
  ExpectBytes(ClusterIdNotice{"c", true}, "0100000063 01");
}

TEST(RpcMessages, Leadership) {
  ExpectBytes(TransferRequest{GroupId(5), NodeId(2), std::chrono::milliseconds(300)}, "05 02 ac02");
  ExpectBytes(model::LeaderInfo{NodeId(2), 7}, "02 07");
  ExpectBytes(PulseNotice{1}, "0100000000000000");
  const model::LeaderClaim claim{7, {ReplicaId(NodeId(1), 0)}, false, true};
  ExpectBytes(ClaimsNotice{ClaimsNotice::Kind::kFull, 9, {{GroupId(5), claim}, {GroupId(6), std::nullopt}}},
              "01 0900000000000000 02 05 05 07 01 01 06 00");
  const model::LeaderClaim after_loss{.epoch = 7, .in_sync = {}, .losses = {{6, Offset(300)}}};
  ExpectBytes(ClaimsNotice{ClaimsNotice::Kind::kFull, 9, {{GroupId(5), after_loss}}},
              "01 0900000000000000 01 05 11 07 00 01 06 ac02");
  ExpectBytes(model::NodeStatus{true, false, {NodeId(2)}, {{GroupId(5), model::ReplicaFault::kDiskFull}}},
              "01 01 02 01 05 02");
  ExpectBytes(model::NodeStatus{true, false, {}, {}, model::ArchiveCondition{7, 300, "x"}},
              "01 00 00 07 ac02 0100000078");
}

TEST(RpcMessages, OldCopiesAndUsage) {
  const std::string one = "0100000000000000";
  ExpectBytes(model::StampNotice{1, 1, {{{1, 2}}, 3}}, one + one + "03 01" + one + "02");
  ExpectBytes(model::Testimony{1, 2, {1, 3}, {{NodeId(4)}, true}}, one + "02" + one + "03 01 04 01");
  ExpectBytes(LogReportsRequest{1, {GroupId(5)}}, one + "01 05");
  const raft::LogReport report{Term(2), {LogIndex(3), Term(2)}, true, {LogIndex(1), Term(1)}, {NodeId(4)}};
  ExpectBytes(LogReportsResponse{1, {{GroupId(5), report}}}, one + "01 05 02 0302 0101 01 01 04");
  ExpectBytes(model::SelfTest{true, {NodeId(3)}}, "01 01 03");
  ExpectBytes(model::NodeEvidence{{{"k", "m"}}, 7, {{"s", 8}}},
              "01 010000006b 010000006d 07000000 01 0100000073 08000000");
  ExpectBytes(model::NodeUsage{1, 3, 2, {{GroupId(5), 300}}, true}, "01 03 02 01 05 ac02 01");
}

TEST(RpcMessages, Datacenters) {
  const std::string one = "0100000000000000";
  const model::CopyLag lag{model::CopyLag::Certainty::kUnknown, std::chrono::milliseconds(300)};
  ExpectBytes(model::LagReport{1, {{"a", lag}}}, one + "01 0100000061 02 ac02");
  ExpectBytes(FailoverRequest{{GroupId(300)}, {NodeId(3), NodeId(4)}}, "01 ac02 02 03 04");
  ExpectBytes(LogEndsResponse{{{GroupId(5), LogEnd{Term(2), LogIndex(300)}}}, {GroupId(6)}}, "01 05 02 ac02 01 06");
  ExpectBytes(GivenUpNotice{1}, one);
}

TEST(RpcMessages, Transactions) {
  ExpectBytes(model::TransactionQuestion{"t", ProducerId(1), 2, {}, PartitionId(3), true},
              "0100000074 0100000000000000 0200" + kZeroTopicId + "03000000 01");
  ExpectBytes(WriteMarkersRequest{{{{{}, PartitionId(1), GroupId(2)}, ProducerId(3), 4, 5, true, true}}},
              "01000000" + kZeroTopicId + "01000000 0200000000000000 0300000000000000 0400 05000000 03");
  ExpectBytes(WriteMarkersResponse{{std::nullopt, Error{ErrorCode::kNotLeader, ""}}},
              "02000000 00000000 0a000000" + HexOf(AsBytes("not leader")));
}

}  // namespace
}  // namespace chronik::cluster
