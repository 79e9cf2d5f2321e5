// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/usage_exchange.h"

#include <algorithm>
#include <functional>
#include <set>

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

model::ReplicaSizes Largest(std::vector<std::pair<uint64_t, GroupId>> sizes) {
  KeepLargest(sizes);
  model::ReplicaSizes largest;
  for (const auto& [bytes, group] : sizes) largest[group] = bytes;
  return largest;
}

}  // namespace

UsageExchange::UsageExchange(Context& context) : context_(context), timer_(context.executor) {
  usages_[context.self()].recovery_bytes_per_second = context.settings.recovery_bytes_per_second;
  cluster::Subscribe<model::NodeUsage>(context.calls, cluster::Topic::kUsage,
                                       [this](NodeId from, model::NodeUsage usage) {
                                         if (auto storage = announced_.extract(from))
                                           usage.storage = std::move(storage.mapped());
                                         usages_[from] = std::move(usage);
                                       });
  cluster::Subscribe<model::StorageUsage>(
      context.calls, cluster::Topic::kStorageUsage,
      [this](NodeId from, model::StorageUsage storage) { announced_[from] = std::move(storage); });
}

void UsageExchange::Start(const ReplicaUpkeep& upkeep) {
  upkeep_ = &upkeep;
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
  const model::NodeUsage& usage = usages_[context_.self()];
  if (usage.storage != model::StorageUsage{})
    context_.calls.Notify(to, cluster::Topic::kStorageUsage, cluster::Encode(usage.storage));
  context_.calls.Notify(to, cluster::Topic::kUsage, cluster::Encode(usage));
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
          measured.sizes[&replica.store()].emplace_back(replica.disk_bytes(), group);
        if (const uint64_t bytes = std::exchange(partition->context().client_bytes, 0); bytes > 0)
          measured.client_bytes[group] = bytes;
      }
      for (auto& [store, sizes] : measured.sizes) KeepLargest(sizes);
      answer(std::move(measured));
    });
  });
}

void UsageExchange::DescribeDisks(const std::vector<Measured>& shards, model::NodeUsage& own) const {
  own.storage = {{}, upkeep_->homeless()};
  own.disk_bytes = own.used_bytes = 0;
  std::vector<stores::Candidate> stores = context_.stores.Candidates();
  if (context_.stores.plain())
    stores.front().space = context_.settings.disk_space ? context_.settings.disk_space() : model::DiskSpace{};
  std::set<std::pair<uint64_t, int64_t>> volumes;
  Sizes all;
  for (size_t i = 0; i < stores.size() && context_.stores.members()[i].store; ++i) {
    const stores::Candidate& store = stores[i];
    Sizes sizes;
    for (const Measured& shard : shards) {
      const auto part = shard.sizes.find(&context_.stores.members()[i].store->log());
      if (part != shard.sizes.end()) sizes.insert(sizes.end(), part->second.begin(), part->second.end());
    }
    all.insert(all.end(), sizes.begin(), sizes.end());
    const bool counts = i == stores::kDefaultStore || model::IsReadable(store.state);
    const model::DiskRoom room = counts ? stores::RoomOf(store.space) : model::DiskRoom{};
    const bool open =
        (store.state == model::StoreState::kOnline || store.state == model::StoreState::kStarting) && !store.draining;
    if (!context_.stores.plain())
      own.storage.stores.push_back({store.storage_class, room, open, Largest(std::move(sizes))});
    if (!counts || (store.space.volume != 0 && !volumes.emplace(store.space.volume, store.space.total_bytes).second))
      continue;
    own.disk_bytes += room.disk_bytes;
    own.used_bytes += room.used_bytes;
  }
  own.largest = Largest(std::move(all));
}

void UsageExchange::OnMeasured(const std::vector<Measured>& shards) {
  if (context_.stopping()) return;
  std::map<GroupId, uint64_t> client_bytes;
  for (const Measured& shard : shards) client_bytes.insert(shard.client_bytes.begin(), shard.client_bytes.end());
  model::NodeUsage& own = usages_[context_.self()];
  own.traffic = meter_.Add(client_bytes, context_.executor.Now());
  DescribeDisks(shards, own);
  for (const NodeId peer : context_.state().connected) Send(peer);
  timer_.Start(std::min<Duration>(kUsageInterval, context_.settings.balancer.traffic_window / 4),
               [this] { Measure(); });
}

}  // namespace chronik::controller
