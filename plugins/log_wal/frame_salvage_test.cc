// SPDX-License-Identifier: Apache-2.0
// Goal: any one flipped bit of a frame's body is corrected or confined to its payload, and a torn write is not taken
// for one. Method: a body with every type of record, changed in memory.
#include "plugins/log_wal/frame_salvage.h"

#include <gtest/gtest.h>

#include <cstring>
#include <string>

#include "plugins/log_wal/flipped_bit.h"
#include "plugins/log_wal/store_rig.h"

namespace chronik_log_wal {
namespace {

class FrameSalvageTest : public testing::Test {
 protected:
  static Record AppendOf(const std::vector<std::string>& payloads) {
    Record record;
    record.group = 1;
    record.hard_state = chr_hard_state{1, 2, 3};
    for (const std::string& payload : payloads) {
      const EntryMeta meta{.index = record.entries.size() + 1,
                           .term = 1,
                           .size = static_cast<uint32_t>(payload.size()),
                           .crc = Crc32c(payload.data(), payload.size())};
      record.entries.push_back({meta, Buffer::Copy(payload.data(), payload.size())});
    }
    return record;
  }
  void Build() {
    std::string frame;
    for (const iovec& part : builder_.Finish({})) frame.append(static_cast<const char*>(part.iov_base), part.iov_len);
    header_ = DecodeFrameHeader(reinterpret_cast<const uint8_t*>(frame.data()), 0).value_or(FrameHeader{});
    body_ = frame.substr(kFrameHeaderBytes, header_.body_bytes);
  }
  // Leaves the corrected bytes in `*changed`. No records: nothing could be saved.
  Salvage SalvageOf(std::string* changed) const {
    Buffer body = Buffer::Copy(changed->data(), changed->size());
    Salvage salvage = SalvageFrameBody(header_, body).value_or(Salvage{});
    std::memcpy(changed->data(), body.data(), body.size());
    return salvage;
  }
  std::string Flipped(size_t bit) const {
    std::string changed = body_;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ 1 << bit % 8);
    return changed;
  }

  FrameBuilder builder_;
  FrameHeader header_;
  std::string body_;
};

TEST_F(FrameSalvageTest, EveryBitOfSmallRecordsIsCorrected) {
  const Record append = AppendOf({"one", "", PayloadOf(1, 100)});
  builder_.Add(append);
  builder_.AddReference(append, {1, 0, 0});
  const Buffer blob = Buffer::Copy("state", 5);
  for (const RecordType type : {RecordType::kTruncatePrefix, RecordType::kReset, RecordType::kCheckpoint,
                                RecordType::kDestroy, RecordType::kState, RecordType::kLeave}) {
    Record record;
    record.type = type;
    record.blob = blob;
    builder_.Add(record);
  }
  builder_.Add(append);
  Build();
  for (size_t bit = 0; bit < 8 * body_.size(); ++bit) {
    std::string changed = Flipped(bit);
    const Salvage salvage = SalvageOf(&changed);
    ASSERT_EQ(salvage.corrected_bits, 1U) << bit;
    ASSERT_EQ(salvage.records.size(), header_.record_count) << bit;
    ASSERT_TRUE(changed == body_ && salvage.damaged_payloads == 0) << bit;
  }
}

TEST_F(FrameSalvageTest, ALargePayloadStaysDamagedAndOnlyOneBitShowsThatItIsNotTorn) {
  const std::string large = PayloadOf(2, 3 * kCorrectedPayloadBytesMax);
  const Record append = AppendOf({"before", large, "after"});
  builder_.Add(append);
  Build();
  const size_t sector = 2 * kSectorBytes - kFrameHeaderBytes;
  std::string changed = Flipped(8 * (sector + 100));
  const Salvage flipped = SalvageOf(&changed);
  ASSERT_EQ(flipped.records.size(), 1U);
  for (const Entry& entry : flipped.records[0].entries) EXPECT_EQ(entry.is_damaged, entry.meta.index == 2);
  EXPECT_FALSE(flipped.may_be_torn);
  changed = Flipped(8 * sector);
  EXPECT_TRUE(SalvageOf(&changed).may_be_torn) << "a write may have missed the first byte of a sector";
  changed = std::string(body_).replace(sector, kSectorBytes, kSectorBytes, '\0');
  EXPECT_TRUE(SalvageOf(&changed).may_be_torn);
}

TEST_F(FrameSalvageTest, ALostSectorThatHadOneBitSetIsTorn) {
  std::string large(3 * kCorrectedPayloadBytesMax, '\0');
  large[1000] = 1;
  const Record append = AppendOf({large});
  builder_.Add(append);
  Build();
  std::string changed = Flipped(8 * (body_.find(large) + 1000));
  EXPECT_TRUE(SalvageOf(&changed).may_be_torn);
}

TEST(FlippedBitTest, OneBitIsCorrectedAndTwoNeverPassForOne) {
  std::vector<uint8_t> sound(kFrameHeaderBytes);
  EncodeFrameHeader({.file_id = 7, .sequence = 9}, sound.data());
  for (size_t first = 0; first < 8 * sound.size(); ++first) {
    for (size_t second = 0; second <= first; ++second) {
      std::vector<uint8_t> bytes = sound;
      bytes[first / 8] ^= 1U << first % 8;
      if (second != first) bytes[second / 8] ^= 1U << second % 8;
      ASSERT_EQ(CorrectFlippedBit(bytes), second == first) << first << " " << second;
      ASSERT_EQ(bytes == sound, second == first) << first << " " << second;
    }
  }
}

}  // namespace
}  // namespace chronik_log_wal
