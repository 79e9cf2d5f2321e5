// SPDX-License-Identifier: Apache-2.0
#include "features/queues/batch_read.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "features/queues/queues.h"
#include "kernel/records/split.h"

namespace chronik::queues {
namespace {

constexpr std::chrono::milliseconds kSinkPatience{500};

Result<std::vector<Bytes>> SplitBatches(const model::FetchOutcome& read) {
  if (read.error) return *read.error;
  return records::SplitBatches(read.records);
}

// The partition may have changed while the read waited for its quota.
void ReadCold(const partition::ShardState& shard, const model::FetchItem& item, Callback<model::FetchOutcome> done) {
  partition::Partition* const partition = shard.Find(item.partition.group);
  model::FetchOutcome read;
  read.error = ErrorOf(CheckLeads(partition));
  if (read.error || partition->reader().Fetch(item, {item.max_bytes}, read)) return done(std::move(read));
  partition->reader().FetchCold(item, {item.max_bytes}, {shard.executor.Now() + kSinkPatience}, std::move(read),
                                std::move(done));
}

}  // namespace

void ReadBatches(const QueueContext& queue, Offset from, uint64_t max_bytes,
                 Callback<Result<std::vector<Bytes>>> done) {
  const model::FetchItem item{.partition = queue.partition.context().ref,
                              .offset = from,
                              .max_bytes = static_cast<uint32_t>(max_bytes),
                              .read_committed = queue.settings.read_committed,
                              .leader_only = true};
  if (model::FetchOutcome cached; queue.partition.reader().Fetch(item, {max_bytes}, cached))
    return done(SplitBatches(cached));

  const uint64_t quota = std::max(max_bytes, partition::ReadQuota::kReadBytesMin);
  queue.shard.reads.Acquire(quota, [&shard = queue.shard, item, quota, done = std::move(done)]() mutable {
    const auto release = [&shard, held = std::make_shared<uint64_t>(quota)] {
      shard.reads.Release(std::exchange(*held, 0));
    };
    const auto timer = shard.executor.Schedule(partition::ReadQuota::kHeldMax, release);
    ReadCold(shard, item, [&shard, timer, release, done = std::move(done)](const model::FetchOutcome& read) mutable {
      shard.executor.Cancel(timer);
      done(SplitBatches(read));
      release();
    });
  });
}

}  // namespace chronik::queues
