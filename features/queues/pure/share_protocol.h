// SPDX-License-Identifier: Apache-2.0
// The members of share groups: ShareGroupHeartbeat, ShareGroupDescribe and the end of sessions.
#pragma once

#include <optional>
#include <string>

#include "features/queues/pure/share_orders.h"
#include "kernel/groups/core.h"

namespace chronik::groups {

class ShareProtocol final : public GroupType {
 public:
  ShareProtocol(Core& core, const Topics& topics) : core_(core), topics_(topics), orders_(core, topics) {}

  static std::unique_ptr<GroupType> Make(Core& core, const Topics& topics) {
    return std::make_unique<ShareProtocol>(core, topics);
  }

  std::string_view name() const override { return kShareType; }
  void Start(Group& group) override;
  void Step(uint64_t token, const Request& request) override;
  void Wake(Group& group, Output& output) override;
  bool Delete(Group& group) override {
    orders_.DeleteGroup(group);
    return true;
  }

 private:
  using BeatReply = ConsumerGroupHeartbeatReply;

  void Beat(uint64_t token, const ShareGroupHeartbeat& request);
  void Describe(uint64_t token, const ShareGroupDescribe& request);
  std::optional<BeatReply> Refusal(const ShareGroupHeartbeat& request) const;
  BeatReply KeepAlive(const ShareGroupHeartbeat& request, Group& group);
  bool Refresh(Group& group, bool members_changed);
  void Remove(Group& group, const std::string& member);

  Core& core_;
  const Topics& topics_;
  ShareOrders orders_;
};

}  // namespace chronik::groups
