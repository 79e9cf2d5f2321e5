// SPDX-License-Identifier: Apache-2.0
// Goal: the records are byte for byte those of Kafka, and a damaged or newer one is refused.
#include "features/streams/pure/records.h"

#include <gtest/gtest.h>

#include "kernel/protocol/hex_bytes.h"

namespace chronik::streams {
namespace {

struct Sample {
  Record record;
  const char* key;
  const char* value;
};

// The bytes are the output of Kafka 4.4's classes for the same values.
std::vector<Sample> Samples() {
  const Member member{"i", std::nullopt,      "c",         "h", std::chrono::milliseconds(5), 1,
                      "p", Endpoint{"e", 80}, {{"k", "v"}}};
  const TaskSet first = {{"0", 1}};
  const TaskSet second = {{"0", 2}};
  const CurrentAssignment current{3, 2, MemberState::kUnrevokedTasks, {first, {}}, {{}, second}, {{{"0", 1}, 2}}};
  const Subtopology part{"0", {"s"}, {}, {{"l", 0, 3, {{"k", "v"}}}}, {"o"}, {{"r", 2, 0, {}}}, {{{0}, {}, {0}}}};
  return {
      {GroupRecord{GroupValue{3, 4, 0, {{"k", "v"}}}}, "0011000167",
       "000000000003000000000000000402000400000000010602026b027600"},
      {MemberRecord{"m", member}, "001300016700016d",
       "0000026900026302680000000500000001027001026500500002026b02760000"},
      {TargetEpochRecord{3}, "0014000167", "00000000000300"},
      {TargetRecord{"m", Tasks{first, second}}, "001500016700016d", "00000202300200000001000202300200000002000100"},
      {CurrentRecord{"m", current}, "001600016700016d",
       "0000000000030000000202020230020000000101000502000000020101010202300200000002000100"},
      {TopologyRecord{Topology{1, {part}}}, "0017000167",
       "0000000000010202300202730102026c00000000000302026b0276000002026f02027200000002000001000202000001020000000000"}};
}

TEST(StreamsRecordsTest, TheyAreWrittenAndReadAsByKafka) {
  for (const auto& [record, key, value] : Samples()) {
    const groups::EncodedRecord encoded = EncodeRecord("g", record);
    EXPECT_EQ(protocol::ToHex(Bytes::Copy(encoded.key)), key);
    EXPECT_EQ(protocol::ToHex(Bytes::Copy(encoded.value.value_or(""))), value);
    const auto decoded = DecodeRecord(protocol::FromHex(key).view(), protocol::FromHex(value).view());
    ASSERT_TRUE(decoded.ok() && *decoded) << key;
    EXPECT_EQ((*decoded)->group, "g");
    EXPECT_EQ((*decoded)->record, record);
  }
}

TEST(StreamsRecordsTest, AShortOrNewerValueIsRefused) {
  for (const Sample& sample : Samples()) {
    const groups::EncodedRecord encoded = EncodeRecord("g", sample.record);
    std::string value = encoded.value.value_or("");
    for (size_t size = 0; size < value.size(); ++size)
      EXPECT_FALSE(DecodeRecord(AsBytes(encoded.key), AsBytes(value).first(size)).ok()) << sample.key << " " << size;
    value[1] = 1;
    EXPECT_EQ(DecodeRecord(AsBytes(encoded.key), AsBytes(value)).error().code, ErrorCode::kUnsupportedVersion);
  }
}

}  // namespace
}  // namespace chronik::streams
