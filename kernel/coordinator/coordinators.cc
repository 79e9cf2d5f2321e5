// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/coordinators.h"

#include <memory>

namespace chronik::coordinator {

Coordinators::Coordinators(controller::Controller& controller, partition::TransactionMarkers* marker_writer)
    : controller_(controller),
      overruns_(controller.context()),
      groups_(controller, controller.context().settings.offsets_topic_partitions),
      transactions_(controller, controller.context().settings.transactions_topic_partitions),
      markers_(controller, groups_, marker_writer),
      verifier_(controller, transactions_) {
  controller.OnTopicDeleted([this](const metadata::Topic& topic) { OnTopicDeleted(topic); });
  controller.leaders().OnLosses([this] { OnLosses(); });
}

void Coordinators::OnOpening(partition::Partition& partition) {
  const GroupId group = partition.context().ref.group;
  const partition::ShardState& shard = controller_.context().shards.of(group);
  if (partition.context().topic == kOffsetsTopic) {
    groups_.Add(group, std::make_shared<GroupHost>(controller_, features_, overruns_.on(shard.id), shard,
                                                   PartitionLog(partition)));
  }
  if (partition.context().topic == kTransactionsTopic)
    transactions_.Add(group, std::make_shared<TxnHost>(controller_, markers_, shard, PartitionLog(partition)));
}

void Coordinators::OnClosing(GroupId group) {
  groups_.Remove(group);
  transactions_.Remove(group);
}

void Coordinators::OnReady(GroupId group) {
  if (GroupHost* const host = groups_.Find(group)) host->OnReady();
  if (TxnHost* const host = transactions_.Find(group)) host->OnReady();
}

void Coordinators::OnLeadershipLost(GroupId group) {
  if (GroupHost* const host = groups_.Find(group)) host->OnLeadershipLost();
  if (TxnHost* const host = transactions_.Find(group)) host->OnLeadershipLost();
}

void Coordinators::Stop(ShardId shard) {
  groups_.RemoveAll(shard);
  transactions_.RemoveAll(shard);
}

void Coordinators::OnTopicDeleted(const metadata::Topic& topic) {
  for (const auto& shard : controller_.context().shards) {
    shard->executor.Post([&hosts = groups_.hosts(shard->id), name = topic.name, id = topic.id] {
      for (const auto& [group, host] : hosts) host->OnTopicDeleted(name, id);
    });
  }
}

void Coordinators::OnLosses() {
  for (const auto& shard : controller_.context().shards) {
    shard->executor.Post([&hosts = groups_.hosts(shard->id)] {
      for (const auto& [group, host] : hosts) host->OnLosses();
    });
  }
}

}  // namespace chronik::coordinator
