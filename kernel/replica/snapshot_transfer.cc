// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/snapshot_transfer.h"

#include <algorithm>
#include <format>
#include <string>

#include "kernel/base/log.h"

namespace chronik::replica {
namespace {

constexpr uint32_t kServeTicksMax = 100;  // a follower that asks for nothing any more is forgotten after so many

}  // namespace

void SnapshotTransfer::Serve(ReplicaId from, const raft::FetchSnapshot& fetch, bool available) {
  SnapshotChunk answer{{.last = fetch.last, .position = fetch.position, .bytes = 0, .total = 0, .gone = false}, {}};
  const auto served = served_.find(from);
  if (!available || served == served_.end() || fetch.position >= served->second.bytes.size()) {
    answer.chunk.gone = true;
  } else {
    const Bytes& all = served->second.bytes;
    served->second.idle_ticks = 0;
    const uint64_t size = std::min<uint64_t>(
        {fetch.max_bytes, options_.snapshot_chunk_bytes, all.size() - static_cast<size_t>(fetch.position)});
    answer.chunk.total = all.size();
    answer.chunk.bytes = static_cast<uint32_t>(size);
    answer.bytes = all.Slice(fetch.position, size);
  }
  options_.peers->Send(options_.group, {options_.raft.self, from, std::move(answer)});
}

void SnapshotTransfer::Pull(const raft::Message& offer) {
  if (pull_.Offer(offer) == raft::SnapshotPull::Action::kStartOver) pulled_.clear();
  PullNext();
}

void SnapshotTransfer::PullNext() {
  if (auto fetch = pull_.Next()) options_.peers->Send(options_.group, {options_.raft.self, fetch->to, *fetch});
}

std::optional<Checkpoint> SnapshotTransfer::OnChunk(ReplicaId from, const SnapshotChunk& chunk) {
  using Action = raft::SnapshotPull::Action;
  const auto reject = [&](const std::string& why) {
    CHRONIK_LOG(kError) << "group " << options_.group << ": the snapshot of node " << from << " " << why;
    pull_.Abandon();
    return std::nullopt;
  };
  if (chunk.bytes.size() != chunk.chunk.bytes) return std::nullopt;
  if (chunk.chunk.total > options_.snapshot_max_bytes)
    return reject(std::format("has {} bytes; this node takes {}", chunk.chunk.total, options_.snapshot_max_bytes));
  const Action action = pull_.OnChunk(from, chunk.chunk);
  if (action != Action::kWrite && action != Action::kComplete) return std::nullopt;
  pulled_.insert(pulled_.end(), chunk.bytes.data(), chunk.bytes.data() + chunk.bytes.size());
  if (action == Action::kWrite) {
    PullNext();
    return std::nullopt;
  }
  auto checkpoint = DecodeCheckpoint(Bytes::Copy(std::exchange(pulled_, {})));
  if (!checkpoint.ok() || checkpoint->applied.index < pull_.offer().last.index) return reject("is no good");
  return *std::move(checkpoint);
}

void SnapshotTransfer::Tick(uint32_t count, bool may_pull) {
  if (!active()) return;
  pull_.Tick(count);
  if (may_pull) PullNext();
  for (auto& [node, served] : served_) served.idle_ticks += count;
  std::erase_if(served_, [](const auto& served) { return served.second.idle_ticks > kServeTicksMax; });
}

}  // namespace chronik::replica
