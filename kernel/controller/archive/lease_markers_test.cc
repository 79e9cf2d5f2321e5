// SPDX-License-Identifier: Apache-2.0
// Goal: a reader finds the newest marker while the lease's holder replaces a page. Method: a sink on a virtual clock.
#include "kernel/controller/archive/lease_markers.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "kernel/archive/keys.h"
#include "kernel/archive/sink/test_sink.h"
#include "kernel/base/test_executor.h"

namespace chronik::controller {
namespace {

using sink::TestSink;

// A copy of the cluster that stands at epoch 20 would otherwise take the lease for its own.
TEST(LeaseMarkers, APageThatIsHalfRemovedHidesNoNewerMarker) {
  const std::string cluster = "utCKjnUZKjDyNBzhhbn7QA";
  const auto marker = [&](uint64_t epoch, uint64_t page) { return archive::LeaseKey(cluster, Term(1), epoch, page); };
  const auto bucket_of = [](std::initializer_list<std::string> keys) {
    TestSink::Bucket bucket;
    for (const std::string& key : keys) bucket[key] = Bytes::Copy(key);
    return bucket;
  };
  TestSink::Bucket bucket = bucket_of({marker(10, 0), archive::LeasePageKey(cluster, 1), marker(20, 1), marker(30, 1)});
  TestThreads threads;
  TestThreads::Thread& thread = threads.Add();
  TestSink sink(
      bucket, [&](Duration delay, Task task) { thread.Schedule(delay, std::move(task)); },
      [&](TestSink::Call, const std::string& prefix) {
        if (prefix == archive::LeasePrefix(cluster, 1))
          bucket = bucket_of({marker(40, 0), archive::LeasePageKey(cluster, 2), marker(20, 1)});
        return TestSink::Fate{};
      });
  host::MetricsRegistry metrics;
  sink::ArchiveMonitor monitor(metrics);
  const auto client = std::make_shared<sink::SinkClient>(thread, threads.Add(), sink, monitor);
  LeaseMarkers markers(*client, 2);
  uint64_t found = 0;
  markers.Read(cluster, [&](const Result<archive::LeaseMark>& newest) { found = newest.ok() ? newest->epoch : 0; });
  threads.Advance(std::chrono::seconds(1));
  EXPECT_EQ(found, 40U);
}

TEST(LeaseMarkers, AnArchiveWithoutPagesIsReadAndGetsOne) {
  const std::string cluster = "utCKjnUZKjDyNBzhhbn7QA";
  const auto marker = [&](uint64_t epoch) { return archive::LeaseKey(cluster, Term(1), epoch); };
  TestSink::Bucket bucket;
  for (const uint64_t epoch : {10, 20}) bucket[marker(epoch)] = Bytes::Copy(marker(epoch));
  TestThreads threads;
  TestThreads::Thread& thread = threads.Add();
  TestSink sink(
      bucket, [&](Duration delay, Task task) { thread.Schedule(delay, std::move(task)); },
      [](TestSink::Call, const std::string&) { return TestSink::Fate{}; });
  host::MetricsRegistry metrics;
  sink::ArchiveMonitor monitor(metrics);
  const auto client = std::make_shared<sink::SinkClient>(thread, threads.Add(), sink, monitor);
  LeaseMarkers markers(*client, 2);
  uint64_t found = 0;
  markers.Read(cluster, [&](const Result<archive::LeaseMark>& newest) { found = newest.ok() ? newest->epoch : 0; });
  threads.Advance(std::chrono::seconds(1));
  EXPECT_EQ(found, 20U);

  markers.Write({Term(1), 30}, LeaseMarkers::Place::kPage, [](const Status& stored) { EXPECT_TRUE(stored.ok()); });
  threads.Advance(std::chrono::seconds(1));
  EXPECT_EQ(bucket.size(), 2U);
  EXPECT_TRUE(bucket.contains(marker(30)) && bucket.contains(archive::LeasePageKey(cluster, 1)));
}

}  // namespace
}  // namespace chronik::controller
