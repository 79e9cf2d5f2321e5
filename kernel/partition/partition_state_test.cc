// SPDX-License-Identifier: Apache-2.0
// Goal: the checkpoint keeps its released bytes, and holds everything that the log before it has decided.
// Method: literal bytes; random logs that are applied whole, and again from a checkpoint at each index.
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <random>
#include "kernel/partition/entries/freeze.h"
#include "kernel/partition/entries/loss.h"
#include "kernel/partition/log_start.h"
#include "kernel/partition/partition_state.h"
#include "kernel/records/assign.h"
#include "kernel/records/builder.h"
#include "kernel/records/control.h"

namespace chronik::partition {
namespace {

class StateLog {
 public:
  void Add(raft::EntryKind kind, Bytes body) {
    const uint32_t records = kind == raft::EntryKind::kData ? 1 : 0;
    entries.push_back({{LogIndex(entries.size() + 1), Term(1), end, records, static_cast<uint32_t>(body.size()), kind},
                       -1,
                       std::move(body)});
    end = end + records;
  }
  void AddBatch(int64_t producer, bool transactional) {
    records::BatchBuilder builder({.transactional = transactional,
                                   .producer_id = ProducerId(producer),
                                   .producer_epoch = 0,
                                   .base_sequence = sequences_[producer]++});
    Add(raft::EntryKind::kData, builder.Add({}, std::nullopt, AsBytes("v")).Build(end));
  }
  void AddMarker(int64_t producer, bool commit) {
    Bytes marker = records::BuildEndMarker(ProducerId(producer), 0, {commit, 0}, {});
    records::AssignOffsets({marker.unsafe_mutable_data(), marker.size()}, end, 1);
    Add(raft::EntryKind::kData, std::move(marker));
  }
  void AddArchiveChange() {
    Add(raft::EntryKind::kArchive,
        archive::EncodeChange({changes_++, end, {LogIndex(entries.size()), Term(1), end}, std::nullopt}));
  }

  std::vector<log::Entry> entries;
  Offset end{0};

 private:
  std::map<int64_t, int32_t> sequences_;
  uint64_t changes_ = 0;
};

PartitionState Replayed(std::span<const log::Entry> entries, PartitionState state = PartitionState(Offset(0))) {
  for (const log::Entry& entry : entries) {
    EXPECT_TRUE(state.Apply(entry, {}).ok());
    state.Commit(entry.meta.next_offset());
  }
  return state;
}

TEST(PartitionState, BothCheckpointVersionsKeepTheirLayout) {
  using namespace std::string_literals;
  StateLog log;
  for (int i = 0; i < 3; ++i) log.AddBatch(1, false);
  log.Add(raft::EntryKind::kLogStart, EncodeLogStart(Offset(3)));
  const PartitionState plain = Replayed(log.entries);
  const std::string producers(plain.producers().Encode().text());
  EXPECT_EQ(plain.Encode().text(), "\1\3\0\0\0\0\0\0\0"s + producers);

  log.AddArchiveChange();
  const PartitionState archived = Replayed(log.entries);
  const std::string manifest(archive::EncodeManifest(archived.manifest()).text());
  const Bytes checkpoint = archived.Encode();
  EXPECT_EQ(checkpoint.text(),
            "\2\3\0\0\0\0\0\0\0"s + static_cast<char>(manifest.size()) + "\0\0\0"s + manifest + producers);
  for (size_t size = 0; size < checkpoint.size(); ++size)
    EXPECT_FALSE(PartitionState::Decode(checkpoint.Slice(0, size)).ok()) << size;
  EXPECT_EQ(PartitionState::Decode(AsBytes("\4")).error().code, ErrorCode::kUnsupportedVersion);
}

TEST(PartitionState, AForcedRecoveryKeepsThatALinksSourceHasDiverged) {
  StateLog log;
  for (int i = 0; i < 3; ++i) log.AddBatch(1, false);
  log.Add(raft::EntryKind::kLink, link::EncodeCopyState({.offset = log.end, .epoch = 7, .diverged = true}));
  EXPECT_EQ(Replayed(log.entries).Rewound(Offset(0), Offset(2), std::nullopt).copy(),
            (link::CopyState{.offset = Offset(2), .diverged = true}));
}

TEST(PartitionState, TheNewestFreezeOutlastsCheckpointsAndAForcedRecovery) {
  using namespace std::string_literals;
  StateLog log;
  log.AddBatch(1, false);
  const std::string thawed(Replayed(log.entries).Encode().text());
  for (const uint64_t attempt : {3, 2}) log.Add(raft::EntryKind::kFreeze, EncodeFreeze(attempt));
  const PartitionState frozen = Replayed(log.entries);
  const Bytes checkpoint = frozen.Encode();
  EXPECT_EQ(checkpoint.text(), "\6\1\3\0\0\0\0\0\0\0"s + thawed);
  EXPECT_EQ(PartitionState::Decode(checkpoint)->frozen_for(), 3U);
  EXPECT_EQ(frozen.Rewound(Offset(0), Offset(0), std::nullopt).frozen_for(), 3U);
  for (size_t size = 0; size < checkpoint.size(); ++size)
    EXPECT_FALSE(PartitionState::Decode(checkpoint.Slice(0, size)).ok()) << size;
}

TEST(PartitionState, TheLatestLossesOutlastCheckpointsAndAForcedRecovery) {
  StateLog log;
  LogLosses expected;
  for (int32_t epoch = 1; epoch <= 20; ++epoch) {
    const LogLoss loss{epoch, Offset(0)};
    for (int copy = 0; copy < 2; ++copy) log.Add(raft::EntryKind::kLoss, EncodeLoss(loss));
    if (epoch > 4) expected.push_back(loss);
  }
  const PartitionState state = Replayed(log.entries);
  const Bytes checkpoint = state.Encode();
  EXPECT_EQ(PartitionState::Decode(checkpoint)->losses(), expected);
  EXPECT_EQ(state.Rewound(Offset(0), Offset(0), std::nullopt).losses(), expected);
  for (size_t size = 0; size < checkpoint.size(); ++size)
    EXPECT_FALSE(PartitionState::Decode(checkpoint.Slice(0, size)).ok()) << size;
}

TEST(PartitionState, ACheckpointAndTheRestOfTheLogEqualTheWholeLog) {
  for (uint32_t seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    StateLog log;
    log.AddBatch(0, false);
    while (log.entries.size() < 60) {
      const auto producer = static_cast<int64_t>(random() % 3);
      switch (random() % 8) {
        case 0: log.AddArchiveChange(); break;
        case 1:
          log.Add(raft::EntryKind::kLogStart,
                  EncodeLogStart(Replayed(log.entries).producers().transactions().LastStableOffset(log.end)));
          break;
        case 2:
        case 3: log.AddMarker(10 + producer, random() % 2 == 0); break;
        case 4: log.AddBatch(producer, false); break;
        default: log.AddBatch(10 + producer, true);
      }
    }
    const std::span<const log::Entry> entries = log.entries;
    const Bytes whole = Replayed(entries).Encode();
    for (size_t cut = 0; cut <= entries.size(); ++cut) {
      auto restored = PartitionState::Decode(Replayed(entries.first(cut)).Encode());
      ASSERT_TRUE(restored.ok()) << restored.error();
      ASSERT_EQ(Replayed(entries.subspan(cut), *std::move(restored)).Encode().text(), whole.text())
          << "seed " << seed << ", entry " << cut;
    }
  }
}

}  // namespace

}  // namespace chronik::partition
