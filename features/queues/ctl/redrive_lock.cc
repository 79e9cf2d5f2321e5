// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/redrive_lock.h"

#include <algorithm>
#include <chrono>
#include <exception>
#include <format>
#include <functional>
#include <iostream>
#include <random>
#include <utility>

#include "features/queues/ctl/rights.h"
#include "kernel/base/printable.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/heartbeat.h"
#include "kernel/protocol/generated/join_group.h"
#include "kernel/protocol/generated/leave_group.h"
#include "kernel/protocol/generated/offset_commit.h"
#include "kernel/protocol/generated/sync_group.h"
#include "tools/ctl/group_client.h"

namespace chronik::ctl {
namespace {

constexpr int kSessionSecondsMin = 45;  // the default of consumers, which brokers allow
constexpr int kSessionSecondsMax = 1800;
constexpr int16_t kLeaveOneMemberVersion = 2;
constexpr int16_t kCommitByNameVersion = 8;

}  // namespace

RedriveLock::RedriveLock(Globals globals, KafkaCluster cluster, std::string group)
    : globals_(std::move(globals)),
      cluster_(std::move(cluster)),
      group_(std::move(group)),
      session_s_(std::clamp(3 * globals_.timeout_s, kSessionSecondsMin, kSessionSecondsMax)) {
  Needing("read", [this] { Join(); });
}

RedriveLock::~RedriveLock() {
  try {
    const protocol::LeaveGroupRequest request{group_, member_, {}};
    AtCoordinator([&](const Globals& at) {
      return Ask<protocol::LeaveGroupResponse>(at, request, kLeaveOneMemberVersion).error_code;
    });
  } catch (const std::exception& error) {
    std::println(std::cerr, "chronikctl: the next redrive may be refused for {} s: {}", session_s_,
                 Printable(error.what()));
  }
}

void RedriveLock::Join() {
  std::random_device random;
  protocol::JoinGroupRequest join;
  join.group_id = group_;
  join.session_timeout_ms = join.rebalance_timeout_ms = session_s_ * 1000;
  join.protocol_type = "redrive";
  join.protocols.push_back({std::format("{}-{}", random(), random()), {}});
  AtCoordinator([&](Globals at) {
    at.timeout_s = session_s_;  // the response waits for groups.initial_rebalance_delay
    auto joined = Ask<protocol::JoinGroupResponse>(at, join);
    if (joined.error_code == protocol::ToInt16(protocol::KafkaError::kMemberIdRequired)) {
      join.member_id = member_ = joined.member_id;
      joined = Ask<protocol::JoinGroupResponse>(at, join);
    }
    if (joined.error_code != 0) return joined.error_code;
    generation_ = joined.generation_id;
    const protocol::SyncGroupRequest sync{
        group_, generation_, member_, std::nullopt, joined.protocol_type, joined.protocol_name, {}};
    return Ask<protocol::SyncGroupResponse>(at, sync).error_code;
  });
}

void RedriveLock::Renew() {
  const auto now = std::chrono::steady_clock::now();
  if (now - renewed_ < std::chrono::seconds(1)) return;
  const protocol::HeartbeatRequest request{group_, generation_, member_, std::nullopt};
  AtCoordinator([&](const Globals& at) { return Ask<protocol::HeartbeatResponse>(at, request).error_code; });
  renewed_ = now;
}

void RedriveLock::Commit(const TopicPartition& partition, int64_t next) {
  protocol::OffsetCommitRequest request;
  request.group_id = group_;
  request.generation_id_or_member_epoch = generation_;
  request.member_id = member_;
  request.topics.emplace_back().name = partition.first;
  request.topics.back().partitions.push_back({partition.second, next, -1, ""});
  AtCoordinator([&](const Globals& at) {
    return Ask<protocol::OffsetCommitResponse>(at, request, kCommitByNameVersion)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  });
}

void RedriveLock::Check(int16_t code) const {
  const std::string subject = "group '" + group_ + "'";
  const auto error = static_cast<protocol::KafkaError>(code);
  if (error == protocol::KafkaError::kInconsistentGroupProtocol)
    throw Failure(
        kFailed,
        subject + " has a member: another redrive is running, or was killed and its session has not expired yet");
  if (error == protocol::KafkaError::kUnknownMemberId)
    throw Failure(kFailed, "the session of this redrive in " + subject + " has ended");
  CheckKafka(code, subject);
}

void RedriveLock::AtCoordinator(const std::function<int16_t(const Globals&)>& request) {
  WithCurrentLeaders(globals_, cluster_, [&](const KafkaCluster& current) {
    const Globals at = coordinator_ ? *coordinator_ : current.At(CoordinatorOf(globals_, group_));
    coordinator_.reset();  // after a failure it is looked up again
    Check(request(at));
    coordinator_ = at;
    return kOk;
  });
}

}  // namespace chronik::ctl
