// SPDX-License-Identifier: Apache-2.0
// The members of share groups: ShareGroupHeartbeat, ShareGroupDescribe and the end of sessions.
#pragma once

#include <optional>
#include <string>

#include "features/queues/pure/share_orders.h"
#include "kernel/groups/core.h"

namespace chronik::groups {

class ShareProtocol {
 public:
  ShareProtocol(Core& core, const Topics& topics) : core_(core), topics_(topics), orders_(core, topics) {}

  void Start(Group& group);
  void Wake(Group& group, Output& output);
  void Beat(uint64_t token, const ShareGroupHeartbeat& request);
  void Describe(uint64_t token, const ShareGroupDescribe& request);

  ShareOrders& orders() { return orders_; }

 private:
  using BeatReply = ConsumerGroupHeartbeatReply;

  std::optional<BeatReply> Refusal(const ShareGroupHeartbeat& request) const;
  BeatReply KeepAlive(const ShareGroupHeartbeat& request, Group& group);
  bool Refresh(Group& group, bool members_changed);
  void Remove(Group& group, const std::string& member);

  Core& core_;
  const Topics& topics_;
  ShareOrders orders_;
};

}  // namespace chronik::groups
