// SPDX-License-Identifier: Apache-2.0
// Goal: a scan visits each item once and at most a slice in one task; queued scans do not overlap.
// Method: the tasks of a test executor run one by one.
#include "kernel/base/scan.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kernel/base/scan_queue.h"
#include "kernel/base/test_executor.h"

namespace chronik {
namespace {

// Writes its letter for each item, and a dot at the end.
class LetterScan final : public Scan {
 public:
  LetterScan(std::vector<size_t> sizes, char letter, std::string& out)
      : Scan(sizes.size()), sizes_(std::move(sizes)), letter_(letter), out_(out) {}

 private:
  size_t Open(size_t list) override {
    next_ = 0;
    return sizes_.at(list);
  }
  void Visit(size_t list, size_t item) override {
    EXPECT_EQ(item, next_++);
    EXPECT_LT(item, sizes_.at(list));
    out_ += letter_;
  }
  void Finish() override { out_ += '.'; }

  const std::vector<size_t> sizes_;
  const char letter_;
  std::string& out_;
  size_t next_ = 0;
};

TEST(Scan, VisitsEachItemOnceAndAtMostASliceInATask) {
  TestThreads threads;
  std::string out;
  RunScan(threads.Add(), std::make_unique<LetterScan>(std::vector<size_t>{0, 3 * kSliceItems, 0, 7}, 'a', out));
  EXPECT_LE(out.size(), kSliceItems);
  for (size_t before = out.size(); threads.RunOne(); before = out.size()) EXPECT_LE(out.size() - before, kSliceItems);
  EXPECT_EQ(out, std::string((3 * kSliceItems) + 7, 'a') + '.');
}

TEST(Scan, ForEachInSlicesContinuesWhereItStopped) {
  TestThreads threads;
  size_t next = 0;
  ForEachInSlices(threads.Add(), kSliceItems + 1, [&next](size_t i) { EXPECT_EQ(i, next++); });
  EXPECT_EQ(next, kSliceItems);
  threads.Run();
  EXPECT_EQ(next, kSliceItems + 1);
}

TEST(ScanQueue, LargeScansTakeTurnsAndASmallOneDoesNotWait) {
  TestThreads threads;
  ScanQueue queue(threads.Add());
  std::string out;
  const std::vector<size_t> three_slices{(3 * kSliceItems) - 1};
  for (int round = 0; round < 2; ++round) {
    for (const char letter : {'a', 'b'}) queue.Run(std::make_unique<LetterScan>(three_slices, letter, out));
    out.clear();
    queue.Run(std::make_unique<LetterScan>(std::vector<size_t>{1}, 'c', out));
    threads.Run();
    EXPECT_EQ(out, "c." + std::string(2 * kSliceItems, 'a') + '.' + std::string(2 * kSliceItems, 'b') + '.');
  }
}

}  // namespace
}  // namespace chronik
