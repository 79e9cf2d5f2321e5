// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/usage_exchange.h"

#include <algorithm>
#include <functional>
#include <ranges>

#include "kernel/base/activity.h"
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
  model::NodeUsage usage = usages_[context_.self()];
  if (guard_.RevisionOf(to) < 2) usage.traffic.reset();
  if (guard_.RevisionOf(to) > 0) context_.calls.Notify(to, cluster::Topic::kUsage, cluster::Encode(usage));
}

// The log store is not asked about partitions without records, which keeps many idle ones cheap.
void UsageExchange::Measure() {
  NameActivity("disk_usage");
  auto done = [this](const std::vector<Measured>& shards) { OnMeasured(shards); };
  GatherAll<Measured>(context_.shards.size(), done, [this](size_t i, Callback<Measured> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot), [&shard](auto answer) {
      Measured measured;
      for (const auto& [group, partition] : shard.partitions) {
        const replica::Replica& replica = partition->replica();
        if (!replica.closing() && replica.log_end_offset() > replica.first_offset())
          measured.sizes.emplace_back(replica.disk_bytes(), group);
        if (const uint64_t bytes = std::exchange(partition->context().client_bytes, 0); bytes > 0)
          measured.client_bytes[group] = bytes;
      }
      KeepLargest(measured.sizes);
      answer(std::move(measured));
    });
  });
}

void UsageExchange::OnMeasured(const std::vector<Measured>& shards) {
  if (context_.stopping()) return;
  Sizes sizes;
  std::map<GroupId, uint64_t> client_bytes;
  for (const Measured& shard : shards) {
    sizes.insert(sizes.end(), shard.sizes.begin(), shard.sizes.end());
    client_bytes.insert(shard.client_bytes.begin(), shard.client_bytes.end());
  }
  KeepLargest(sizes);
  model::NodeUsage& own = usages_[context_.self()];
  own.traffic = meter_.Add(client_bytes, context_.executor.Now());
  own.largest.clear();
  for (const auto& [bytes, group] : sizes) own.largest[group] = bytes;
  model::DiskSpace space = context_.settings.disk_space ? context_.settings.disk_space() : model::DiskSpace{};
  for (const stores::StoreSet::Member& other : context_.stores.members() | std::views::drop(1)) {
    if (!model::IsReadable(other.state) || other.space.total_bytes < 0) continue;
    space = {space.total_bytes + other.space.total_bytes, space.usable_bytes + other.space.usable_bytes};
  }
  own.disk_bytes = static_cast<uint64_t>(std::max<int64_t>(space.total_bytes, 0));
  own.used_bytes = static_cast<uint64_t>(std::max<int64_t>(space.total_bytes - space.usable_bytes, 0));
  for (const NodeId peer : context_.state().connected) Send(peer);
  timer_.Start(std::min<Duration>(kUsageInterval, context_.settings.balancer.traffic_window / 4),
               [this] { Measure(); });
}

}  // namespace chronik::controller
