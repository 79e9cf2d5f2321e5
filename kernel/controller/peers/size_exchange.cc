// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/peers/size_exchange.h"

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kSizesTimeout{1};

Callback<std::vector<model::ReplicaSizes>> MergeSizes(Callback<model::ReplicaSizes> done) {
  return [done = std::move(done)](const std::vector<model::ReplicaSizes>& parts) mutable {
    model::ReplicaSizes all;
    for (const model::ReplicaSizes& part : parts) {
      for (const auto& [group, bytes] : part) all[group] = std::max(all[group], bytes);
    }
    done(std::move(all));
  };
}

}  // namespace

SizeExchange::SizeExchange(Context& context) : context_(context) {
  cluster::Serve<cluster::SizesRequest, cluster::SizesResponse>(
      context.calls, cluster::Method::kReplicaSizes,
      [this](NodeId, const cluster::SizesRequest& request, auto respond) {
        if (!context_.serving()) return respond(ShuttingDown());
        AskShards(request.groups, [respond = std::move(respond)](model::ReplicaSizes sizes) mutable {
          respond(cluster::SizesResponse{std::move(sizes)});
        });
      });
}

std::vector<NodeId> SizeExchange::SourcesOf(GroupId group) const {
  const ClusterState& state = context_.state();
  const auto place = state.image->FindGroup(group);
  if (!place) return {};
  if (state.connected.contains(state.leader(group).leader)) return {state.leader(group).leader};
  std::vector<NodeId> holders = state.image->FindTopic(place->topic)->partitions[place->partition.value].Holders();
  std::erase_if(holders, [&](NodeId node) { return !state.connected.contains(node); });
  return holders;
}

void SizeExchange::AskPeers(const std::vector<GroupId>& groups, Callback<model::ReplicaSizes> done) {
  std::map<NodeId, cluster::SizesRequest> requests;
  for (const GroupId group : groups) {
    for (const NodeId peer : SourcesOf(group)) requests[peer].groups.push_back(group);
  }
  auto next = requests.begin();
  GatherAll(requests.size(), MergeSizes(std::move(done)), [&](size_t, Callback<model::ReplicaSizes> slot) {
    const auto& [peer, request] = *next++;
    cluster::Call<cluster::SizesResponse>(
        context_.calls, peer, cluster::Method::kReplicaSizes, request, kSizesTimeout,
        [slot = std::move(slot)](const Result<cluster::SizesResponse>& sizes) mutable {
          slot(sizes.ok() ? sizes->bytes : model::ReplicaSizes());
        });
  });
}

void SizeExchange::AskShards(const std::vector<GroupId>& groups, Callback<model::ReplicaSizes> done) {
  std::vector<std::vector<GroupId>> by_shard(context_.shards.size());
  for (const GroupId group : groups) by_shard[context_.shards.of(group).id.value].push_back(group);
  std::erase_if(by_shard, [](const auto& some) { return some.empty(); });
  GatherAll(by_shard.size(), MergeSizes(std::move(done)), [&](size_t i, Callback<model::ReplicaSizes> slot) {
    const partition::ShardState& shard = context_.shards.of(by_shard[i].front());
    CallOn(shard.executor, context_.executor, std::move(slot), [&shard, asked = std::move(by_shard[i])](auto answer) {
      model::ReplicaSizes sizes;
      for (const GroupId group : asked) {
        const partition::Partition* const partition = shard.Find(group);
        if (partition != nullptr && !partition->replica().closing()) sizes[group] = partition->replica().disk_bytes();
      }
      answer(std::move(sizes));
    });
  });
}

}  // namespace chronik::controller
