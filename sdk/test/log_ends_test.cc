// SPDX-License-Identifier: Apache-2.0
// Goal: LogEnds admits what LogOutline does, and QueuedOp keeps an operation whole. Method: seeded random operations.
#include <gtest/gtest.h>

#include <array>
#include <random>

#include <chronik/sdk/log_ends.h>
#include <chronik/sdk/log_op.h>
#include <chronik/sdk/log_outline.h>

namespace chronik::sdk {
namespace {

TEST(LogEndsTest, AgreesWithLogOutline) {
  std::mt19937_64 random(1);
  const auto near = [&random](uint64_t value) { return std::max<uint64_t>(value + random() % 3, 1) - 1; };
  LogEnds ends;
  LogOutline outline;
  for (int i = 0; i < 20'000; ++i) {
    const auto offset = static_cast<int64_t>(near(static_cast<uint64_t>(ends.next_offset)));
    chr_log_entry entry{near(ends.end_index), near(ends.last_term), offset, -1, 2, 0, 0, 0, nullptr};
    if (entry.index >= ends.first_index && entry.index < ends.end_index) entry = outline.At(entry.index);
    chr_log_op op{};
    op.opcode = random() % 9 == 0 ? static_cast<uint32_t>(random() % 7) : CHR_LOG_APPEND;
    op.entries = &entry;
    op.entry_count = random() % 2;
    op.index = entry.index;
    const bool allowed = outline.Check(op) == nullptr;
    ASSERT_EQ(ends.Admit(op), allowed) << i;
    if (allowed) outline.Apply(op);
    ASSERT_EQ(ends.end_index, outline.end_index()) << i;
  }
}

TEST(LogEndsTest, AdmitsAGapOnlyOnRequestAndByItsFirstIndex) {
  chr_log_entry gap{10, 1, 0, -1, 30, 0, 0, 0, nullptr};
  const chr_log_op op{CHR_LOG_APPEND, 0, nullptr, 0, &gap, 1, nullptr, 0, 0, 0, {}};
  LogEnds ends;
  for (const uint32_t span : {9U, 11U, 12U, 10U}) {
    CHR_LOG_SPAN(gap) = span;
    EXPECT_FALSE(ends.Admit(op)) << span;
    EXPECT_EQ(ends.AdmitWithGaps(op), span == 10) << span;
  }
  EXPECT_EQ(ends.end_index, 11U);
  EXPECT_EQ(ends.next_offset, 30);
}

TEST(QueuedOpTest, OutlivesTheArraysAndAMove) {
  std::array<chr_buf, 3> bufs{{{"a", 1, nullptr}, {"bc", 2, nullptr}, {"def", 3, nullptr}}};
  std::array<chr_log_entry, 2> entries{{{1, 1, 0, -1, 0, 0, 2, 0, bufs.data()}, {2, 1, 0, -1, 0, 0, 1, 0, &bufs[2]}}};
  chr_hard_state state{4, 5, 6};
  QueuedOp queued({CHR_LOG_APPEND, 0, nullptr, 0, entries.data(), entries.size(), &state, 0, 0, 0, {}});
  bufs = {};
  entries = {};
  state = {};
  const QueuedOp moved = std::move(queued);
  EXPECT_EQ(moved->entries[0].bufs[1].size, 2U);
  EXPECT_EQ(moved->entries[1].bufs[0].size, 3U);
  EXPECT_EQ(moved->hard_state->vote, 5U);
}

}  // namespace
}  // namespace chronik::sdk
