// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/usage_exchange.h"

#include <algorithm>
#include <functional>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kUsageInterval{5};

void KeepLargest(std::vector<std::pair<uint64_t, GroupId>>& sizes) {
  const size_t kept = std::min(sizes.size(), model::NodeUsage::kLargestMax);
  std::ranges::partial_sort(sizes, sizes.begin() + static_cast<std::ptrdiff_t>(kept), std::greater{});
  sizes.resize(kept);
}

}  // namespace

UsageExchange::UsageExchange(Context& context, const ClusterGuard& guard)
    : context_(context), guard_(guard), timer_(context.executor) {
  usages_[context.self()].recovery_bytes_per_second = context.settings.recovery_bytes_per_second;
  cluster::Subscribe<model::NodeUsage>(
      context.calls, cluster::Topic::kUsage,
      [this](NodeId from, model::NodeUsage usage) { usages_[from] = std::move(usage); });
}

void UsageExchange::Start() {
  if (context_.settings.clustered()) Measure();
}

void UsageExchange::OnPeer(NodeId peer, bool up) {
  if (up) return Send(peer);
  if (context_.state().image->FindBroker(peer) == nullptr) usages_.erase(peer);
}

void UsageExchange::SetEveningOut(bool evening_out) {
  if (std::exchange(usages_[context_.self()].evening_out, evening_out) == evening_out) return;
  for (const NodeId peer : context_.state().connected) Send(peer);
}

const model::NodeUsage* UsageExchange::UsageOf(NodeId node) const {
  const auto found = usages_.find(node);
  return found != usages_.end() ? &found->second : nullptr;
}

void UsageExchange::Send(NodeId to) {
  if (guard_.RevisionOf(to) > 0)
    context_.calls.Notify(to, cluster::Topic::kUsage, cluster::Encode(usages_[context_.self()]));
}

// The log store is not asked about partitions without records, which keeps many idle ones cheap.
void UsageExchange::Measure() {
  auto done = [this](const std::vector<Sizes>& shards) { OnMeasured(shards); };
  GatherAll<Sizes>(context_.shards.size(), done, [this](size_t i, Callback<Sizes> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot), [&shard](auto answer) {
      Sizes sizes;
      for (const auto& [group, partition] : shard.partitions) {
        const replica::Replica& replica = partition->replica();
        if (!replica.closing() && replica.log_end_offset() > replica.first_offset())
          sizes.emplace_back(replica.log_bytes(), group);
      }
      KeepLargest(sizes);
      answer(std::move(sizes));
    });
  });
}

void UsageExchange::OnMeasured(const std::vector<Sizes>& shards) {
  if (context_.stopping()) return;
  Sizes sizes;
  for (const Sizes& shard : shards) sizes.insert(sizes.end(), shard.begin(), shard.end());
  KeepLargest(sizes);
  model::NodeUsage& own = usages_[context_.self()];
  own.largest.clear();
  for (const auto& [bytes, group] : sizes) own.largest[group] = bytes;
  const model::DiskSpace space = context_.settings.disk_space ? context_.settings.disk_space() : model::DiskSpace{};
  own.disk_bytes = static_cast<uint64_t>(std::max<int64_t>(space.total_bytes, 0));
  own.used_bytes = static_cast<uint64_t>(std::max<int64_t>(space.total_bytes - space.usable_bytes, 0));
  for (const NodeId peer : context_.state().connected) Send(peer);
  timer_.Start(kUsageInterval, [this] { Measure(); });
}

}  // namespace chronik::controller
