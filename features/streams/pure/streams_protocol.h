// SPDX-License-Identifier: Apache-2.0
// Streams groups (KIP-1071) as a type of the group coordinator: the replay, the requests and the timeouts.
//
// Reader's order: tasks.h, topology.h, layout.h, records.h, streams_group.h, admission.h, heartbeat_step.h, assignor.h,
// reconcile.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "features/streams/pure/requests.h"
#include "kernel/groups/core.h"

namespace chronik::streams {

class StreamsProtocol final : public groups::GroupType {
 public:
  StreamsProtocol(groups::Core& core, const groups::Topics& topics, Duration first_session_timeout)
      : core_(core), topics_(topics), first_session_timeout_(first_session_timeout) {}

  // `first_session_timeout` applies until a member's first heartbeat to a new coordinator, unless the group has its
  // own.
  static groups::MakeGroupType Maker(Duration first_session_timeout);

  std::string_view name() const override { return kStreamsType; }
  Status Replay(ByteView key, std::optional<ByteView> value) override;
  void Start(groups::Group& group) override;
  void Step(uint64_t token, const groups::Request& request) override;
  void Wake(groups::Group& group, groups::Output& output) override;
  void RestartMembers(groups::Group& group) override;

 private:
  void Serve(uint64_t token, const Heartbeat& heartbeat);
  void Serve(uint64_t token, const Describe& request);
  HeartbeatReply Refuse(const Heartbeat& heartbeat, groups::Group* group, Refusal refusal);
  groups::Group& FindOrConvert(const std::string& name);

  groups::Core& core_;
  const groups::Topics& topics_;
  const Duration first_session_timeout_;
};

}  // namespace chronik::streams
