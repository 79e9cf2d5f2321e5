// SPDX-License-Identifier: Apache-2.0
// No power cut loses or invents an entry while gaps are appended and formed, segments are merged, and deleted entries
// are erased. The model keeps every entry, and marks those that a gap must cover.
#include <gtest/gtest.h>

#include <cstdlib>
#include <random>
#include <set>

#include "plugins/log_wal/store_rig.h"

namespace chronik_log_wal {
namespace {

struct GapModel {
  LogImage log;
  std::set<uint64_t> removed;

  const LogEntry& at(uint64_t index) const { return log.entries.at(index - log.first_index); }
};

class GapWorkload {
 public:
  GapWorkload(uint32_t disk_seed, uint32_t seed) : disk_(std::make_shared<FaultyDisk>(disk_seed)), random_(seed) {}

  // Returns whether the power went before the last step.
  bool Live(int steps, uint64_t cut) {
    disk_->CrashAfter(cut);
    {
      Options options = Below(4) == 0 ? BulkOptions() : Erasing(BulkOptions());
      disk_->quirks.lacks_holes = Below(3) == 0;
      options.segment_bytes = 4 << 10;
      StoreRig rig(disk_, options);
      Failure started = rig.Start();
      if (started.ok()) started = rig.Open(1, static_cast<uint32_t>(Below(2)));
      EXPECT_TRUE(started.ok() || disk_->crashed()) << started.message;
      bool works = started.ok() && Verify(rig);
      for (; works && steps > 0; --steps) works = Step(rig) && (steps % 8 != 0 || Verify(rig));
      disk_->Crash();
    }
    disk_->Reboot();
    return steps > 0;
  }

 private:
  uint64_t Below(uint64_t bound) { return random_() % bound; }

  // An interrupted rewrite may have formed some of its gaps.
  bool Matches(const LogImage& found, const GapModel& model) const {
    if (found.first_index != model.log.first_index || found.last_index() != model.log.last_index()) return false;
    uint64_t next = found.first_index;
    return std::ranges::all_of(found.entries, [&](const LogEntry& entry) {
      if (std::exchange(next, entry.index + 1) != entry.first_index()) return false;
      if (entry.span == 0) return entry == model.at(entry.index) && !done_.removed.contains(entry.index);
      return entry == GapOver(model.at(entry.first_index()), model.at(entry.index)) &&
             std::distance(model.removed.lower_bound(entry.first_index()), model.removed.upper_bound(entry.index)) ==
                 entry.span;
    });
  }

  bool Verify(StoreRig& rig) {
    LogImage found;
    const chr_status read = rig.ReadImage(1, &found);
    if (disk_->crashed()) return false;
    EXPECT_EQ(read, CHR_OK) << rig.trouble();
    if (Matches(found, tried_)) {
      done_ = tried_;
    } else {
      EXPECT_TRUE(Matches(found, done_)) << Describe(found) << "\n" << Describe(done_.log);
    }
    for (const LogEntry& entry : found.entries) {
      if (entry.span == 0) done_.removed.erase(entry.index);
      EXPECT_EQ(rig.group(1).TermAt(entry.first_index()), entry.term);
    }
    tried_ = done_;
    return !testing::Test::HasFailure();
  }

  bool Step(StoreRig& rig) {
    const uint64_t dice = done_.log.entries.empty() ? 0 : Below(10);
    const chr_status status = dice < 7 ? Append(rig) : dice < 9 ? Rewrite(rig) : Truncate(rig);
    EXPECT_TRUE(status == CHR_OK || disk_->crashed()) << status << " of step " << dice;
    if (status == CHR_OK) done_ = tried_;
    return status == CHR_OK;
  }

  LogEntry Remove(uint64_t first, uint64_t count) {
    uint64_t last = std::min(first + count - 1, tried_.log.last_index());
    while (tried_.at(last).term != tried_.at(first).term) --last;
    for (uint64_t index = first; index <= last; ++index) tried_.removed.insert(index);
    return GapOver(tried_.at(first), tried_.at(last));
  }

  chr_status Append(StoreRig& rig) {
    LogImage& log = tried_.log;
    uint64_t term = log.last_term();
    if (Below(6) == 0) {
      ++term;
      for (uint64_t n = Below(9); n > 0 && !log.entries.empty() && !tried_.removed.contains(log.last_index()); --n)
        log.entries.pop_back();
    }
    std::vector<LogEntry> added = Continue(log, 3 + Below(5), Below(600), std::max<uint64_t>(term, 1));
    log.Append(added);
    if (Below(4) == 0) added = {Remove(added.front().index, added.size() - 1), added.back()};
    return rig.Wait(rig.Append(1, added));
  }

  chr_status Rewrite(StoreRig& rig) {
    std::vector<LogEntry> gaps;
    for (uint64_t next = tried_.log.first_index + Below(20); next <= tried_.log.last_index();
         next = gaps.back().index + 1 + Below(12))
      gaps.push_back(Remove(next, 1 + Below(25)));
    return rig.Rewrite(1, gaps);
  }

  chr_status Truncate(StoreRig& rig) {
    const uint64_t index = std::min(tried_.log.first_index + Below(25), tried_.log.last_index());
    std::vector<LogEntry> first;
    if (const chr_status read = rig.Read(1, CHR_LOG_BY_INDEX, static_cast<int64_t>(index), index + 1, 0, 1, &first))
      return read;
    tried_.log.TruncatePrefix(first.at(0).first_index());
    return rig.Wait(rig.TruncatePrefix(1, index));
  }

  const std::shared_ptr<FaultyDisk> disk_;
  std::mt19937 random_;
  GapModel done_;
  GapModel tried_;
};

TEST(GapCrashTest, EveryOperationOfTheDiskMayBeItsLast) {
  for (uint32_t cut = 1; cut <= 400 && !HasFailure(); ++cut) {
    SCOPED_TRACE("cut at operation " + std::to_string(cut));
    GapWorkload workload(cut, 7);
    workload.Live(12, 0);
    workload.Live(30, cut);
    EXPECT_FALSE(workload.Live(2, 0));
  }
}

TEST(GapCrashTest, ManyCrashesInARowLeaveTheLogIntact) {
  const char* const scale = std::getenv("CHRONIK_CRASH_SCALE");
  const uint64_t seeds = 40 * (scale != nullptr ? std::stoull(scale) : 1);
  for (uint32_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    GapWorkload workload(seed, seed);
    for (int life = 0; life < 8 && !HasFailure(); ++life) workload.Live(40, 1 + random() % 400);
    EXPECT_FALSE(workload.Live(2, 0));
  }
}

}  // namespace
}  // namespace chronik_log_wal
