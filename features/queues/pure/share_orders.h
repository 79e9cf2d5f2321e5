// SPDX-License-Identifier: Apache-2.0
// A share group's orders to its partitions: start, keep, or delete. A partition is assigned only once it has started.
//
// Each order is stored as a committed offset of the group, with its kind and epoch as the metadata. It is thus counted,
// renewed, restored and dropped with its topic like any other offset. The offset follows the partition's start offset
// once a minute, so that a restored partition, which has no share entries, can go on from there.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "features/queues/pure/share_runtime.h"
#include "kernel/groups/core.h"

namespace chronik::groups {

class ShareOrders {
 public:
  ShareOrders(Core& core, const Topics& topics) : core_(core), topics_(topics) {}

  // Null unless it is a share group, and not deleted.
  Group* Find(const std::string& name) const;
  // Why there can be no share group of this name, if so.
  GroupError CheckName(const std::string& name) const;
  Group& FindOrCreate(const std::string& name);

  // Orders the other partitions of the topic to start, and returns those that have. None: a limit is reached.
  // Offsets that a link has copied pass to this cluster.
  std::optional<std::vector<int32_t>> StartTopic(Group& group, const Topics::Topic& topic);
  void DeleteGroup(Group& group);

  void List(uint64_t token, const ShareOffsets& request);
  void OnReported(const SharesReported& reported);
  void Alter(uint64_t token, const AlterShareOffsets& request);
  void Copy(uint64_t token, const CopyOffsets& request);
  void Delete(uint64_t token, const DeleteShareOffsets& request);

  void SendIn(Group& group, Duration delay);

 private:
  bool HasRoom(const Group& group, size_t orders) const;
  void Store(Group& group, const PartitionName& partition, std::optional<TopicId> topic, const share::Order& order,
             bool copied = false);
  void Give(Group& group, const PartitionName& partition, std::optional<TopicId> topic, share::Order::Kind kind,
            Offset start, bool copied = false);
  bool TakeReport(Group& group, const ShareOffsetsReply::Partition& reported);

  Core& core_;
  const Topics& topics_;
};

}  // namespace chronik::groups
