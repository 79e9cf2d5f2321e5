// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_scrubber.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace chronik::partition {
namespace {

constexpr uint64_t kScrubReadBytes = 1 << 20;
constexpr uint64_t kScrubCostBytesMin = 64 << 10;    // a small read costs a seek all the same
constexpr std::chrono::minutes kFirstPassAfter{10};  // a node that has just started is busy catching up
constexpr std::chrono::seconds kRepairWait{2};
constexpr uint32_t kScrubFailuresMax = 10;  // in a row; then the replica has reported that it is damaged

}  // namespace

LogScrubber::LogScrubber(ShardState& shard, host::MetricsRegistry& registry, Options options)
    : shard_(shard),
      options_(std::move(options)),
      bytes_(registry.Counter("chronik_scrub_bytes_total", "Bytes that the scrubber has read and found intact")),
      passes_(registry.Counter("chronik_scrub_passes_total", "Finished passes over all logs of a shard",
                               {{"shard", std::to_string(shard.id.value)}})),
      timer_(shard.executor) {}

void LogScrubber::Start() {
  if (options_.bytes_per_second.available() == 0) return;
  timer_.Start(std::min<Duration>(options_.interval, kFirstPassAfter), [this] { BeginPass(); });
}

void LogScrubber::Stop() {
  stopped_ = true;
  timer_.Cancel();
}

// A pass begins at a random partition, so that a node that restarts often does not always read the same ones.
void LogScrubber::BeginPass() {
  options_.bytes_per_second.Join();
  pass_began_ = shard_.executor.Now();
  for (const auto& [group, partition] : shard_.partitions) {
    if (partition->replica().log_end_offset() > partition->replica().first_offset()) pending_.push_back(group);
  }
  std::ranges::sort(pending_);
  if (!pending_.empty()) {
    const uint64_t first = options_.random(pending_.front()) / 2 % pending_.size();
    std::ranges::rotate(pending_, pending_.begin() + static_cast<std::ptrdiff_t>(first));
  }
  ReadNext();
}

void LogScrubber::ReadNext() {
  for (; !pending_.empty(); NextPartition()) {
    Partition* const partition = shard_.Find(pending_.back());
    if (partition == nullptr) continue;
    const replica::Replica& replica = partition->replica();
    if (replica.closing() || replica.failed() || replica.raft() == nullptr) continue;
    if (last_ == LogIndex{}) last_ = std::min(replica.applied().index, replica.durable_index());
    next_ = std::max(next_, replica.first_index());
    if (next_ <= last_)
      return partition->replica().ReadEntries(next_, kScrubReadBytes, [this](const auto& entries) { OnRead(entries); });
  }
  pending_.shrink_to_fit();
  options_.bytes_per_second.Leave();
  passes_.Increment();
  timer_.Start(std::max(Duration(0), pass_began_ + options_.interval - shard_.executor.Now()), [this] { BeginPass(); });
}

// The same place is read again after a failure, because more damage may follow what is being repaired.
void LogScrubber::OnRead(const Result<std::vector<log::Entry>>& entries) {
  if (stopped_) return;
  if (!entries.ok() || entries->empty()) {
    if (++failures_ == kScrubFailuresMax) NextPartition();
    return timer_.Start(kRepairWait, [this] { ReadNext(); });
  }
  uint64_t bytes = 0;
  for (const log::Entry& entry : *entries) bytes += entry.body.size();
  bytes_.Add(static_cast<double>(bytes));
  failures_ = 0;
  next_ = entries->back().meta.index + 1;
  const uint64_t rate = std::max<uint64_t>(options_.bytes_per_second.equal_share(), 1);
  const std::chrono::microseconds pause(std::max(bytes, kScrubCostBytesMin) * 1'000'000 / rate);
  timer_.Start(pause, [this] { ReadNext(); });
}

void LogScrubber::NextPartition() {
  pending_.pop_back();
  next_ = last_ = LogIndex{};
  failures_ = 0;
}

}  // namespace chronik::partition
