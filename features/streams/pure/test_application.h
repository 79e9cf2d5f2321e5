// SPDX-License-Identifier: Apache-2.0
// A coordinator with the group "g" of an application that counts the topic "in". It checks its replay after each step.
#pragma once

#include <any>
#include <string>
#include <utility>

#include "features/streams/pure/streams_protocol.h"
#include "features/streams/pure/test_member.h"
#include "kernel/groups/test_coordinator.h"

namespace chronik::streams {

using namespace std::chrono_literals;

struct TestApplication {
  explicit TestApplication(groups::Options options = {}) : c(std::move(options), {StreamsProtocol::Maker(45s)}) {
    settings.initial_rebalance_delay = settings.assignment_interval = 0s;
    c.topics.Set("in", 4);
    c.topics.Set("log", 4);
  }

  TestMember Member(const std::string& id, const std::string& process = "") const {
    return {"g", id, process.empty() ? id : process, topology};
  }

  template <class Reply>
  Reply Ask(std::any body) {
    return std::any_cast<Reply>(
        c.Ask<groups::FeatureReply>(groups::FeatureRequest{kStreamsType, std::move(body)}).body);
  }
  HeartbeatReply Send(HeartbeatRequest request) {
    return Ask<HeartbeatReply>(Heartbeat{std::move(request), 1, {"client", "/host"}, settings});
  }
  HeartbeatResponse Beat(TestMember& member) {
    HeartbeatResponse response = Send(member.Request()).response;
    member.OnResponse(response);
    return response;
  }
  HeartbeatResponse Leave(const TestMember& member, int32_t epoch = -1) {
    HeartbeatRequest request = member.Request();
    request.member_epoch = epoch;
    request.topology.reset();
    return Send(request).response;
  }
  // A move takes a revocation, its report, and the new owner's heartbeat; a swap of roles takes that twice.
  void Settle(auto&... members) {
    for (int round = 0; round < 6; ++round) (Beat(members), ...);
  }
  DescribedGroup Described() { return Ask<DescribedGroup>(Describe{"g"}); }
  groups::GroupError Commit(const TestMember& member, int32_t partition) {
    return c.Ask<groups::OffsetCommitReply>(member.Commit("in", partition, 7)).partitions.at(0).error;
  }

  groups::TestCoordinator c;
  GroupSettings settings;
  Topology topology{0, {Reading("0", {"in"}, "log")}};
};

}  // namespace chronik::streams
