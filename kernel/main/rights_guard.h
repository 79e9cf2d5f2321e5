// SPDX-License-Identifier: Apache-2.0
// Keeps a node from serving clients by users and ACLs that it cannot vouch for. Drives security::RightsLease, and tells
// an operator which nodes lack a change. Shard 0 only, unless a method says otherwise.
#pragma once

#include <future>
#include <optional>
#include <vector>

#include "kernel/admin/render.h"
#include "kernel/base/timer.h"
#include "kernel/broker/broker_node.h"
#include "kernel/main/setup.h"
#include "kernel/security/rights_lease.h"

namespace chronik::main {

class RightsGuard final : public broker::Service {
 public:
  RightsGuard(broker::BrokerNode& node, const Setup& setup);

  // Any thread. Fails unless security.authorization is written, because ACLs would be ignored unasked.
  Status AcceptsAcls() const;
  // Any thread. Each shard may read its own element. Null if the node needs no lease.
  const std::vector<Instant>* lease_ends() const { return needs_lease_ ? &lease_ends_ : nullptr; }
  // Blocks the caller's thread, after the broker has started and before it accepts clients. Waits a few seconds at most
  // for the first lease. kConfig: the metadata has ACLs that this node would ignore.
  Status AwaitStart();
  void FindUnreached(Callback<admin::Unreached> done);

  std::string_view name() const override { return "security"; }
  std::vector<model::Finding> Findings() const override;
  void OnServing() override;
  void Stop() override;

 private:
  void Check();
  void OnConfirmed(Instant began);
  void ScheduleCheck();
  bool IgnoresAcls() const;

  controller::Controller& controller_;
  Executor& executor_;
  const bool needs_lease_;
  const bool refuses_acls_;
  const Duration max_age_;
  std::optional<security::RightsLease> lease_;  // while the node serves
  std::vector<Instant> lease_ends_;             // by shard
  std::promise<void> first_lease_;
  bool had_lease_ = false;
  Timer timer_;
};

}  // namespace chronik::main
