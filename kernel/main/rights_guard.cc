// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/rights_guard.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"
#include "kernel/controller/main/controller.h"
#include "kernel/health/conditions.h"

namespace chronik::main {
namespace {

constexpr std::chrono::seconds kFirstLeaseWait{5};
constexpr std::chrono::seconds kConfirmationTimeout{3};
constexpr int kElectionsPerDefaultLease = 5;
constexpr const char* kAuthorizationLines =
    "write `authorization = true` in [security] to enforce ACLs, or `authorization = false` to only store them";

bool HasLoginsOrAcls(const config::Settings& settings) {
  return settings.security.authorization || std::ranges::any_of(settings.broker.listeners, &config::Listener::sasl);
}

Duration MaxMetadataAge(const Setup& setup) {
  const Duration age = setup.settings.security.max_metadata_age;
  if (setup.config.IsWritten("security.max_metadata_age")) return age;
  return std::max<Duration>(age, kElectionsPerDefaultLease * setup.settings.raft.election_timeout);
}

}  // namespace

// The file of `--dev --apply` is meant for another cluster, and its ACLs end with this broker.
RightsGuard::RightsGuard(broker::BrokerNode& node, const Setup& setup)
    : controller_(node.controller()),
      executor_(controller_.context().executor),
      needs_lease_(node.settings().clustered() && HasLoginsOrAcls(setup.settings)),
      refuses_acls_(!setup.config.IsWritten("security.authorization") && !setup.apply),
      max_age_(MaxMetadataAge(setup)),
      lease_ends_(controller_.context().shards.size(), Instant::min()),
      timer_(executor_) {
  cluster::Serve<cluster::Empty, cluster::Empty>(
      controller_.context().calls, cluster::Method::kConfirmCurrent, [this](NodeId, cluster::Empty, auto respond) {
        controller_.metadata().ConfirmCurrent([respond = std::move(respond)](const Status& current) mutable {
          current.ok() ? respond(cluster::Empty{}) : respond(current.error());
        });
      });
}

Status RightsGuard::AcceptsAcls() const {
  if (!refuses_acls_) return {};
  return Error{ErrorCode::kPolicyViolation,
               std::string("security.authorization is not set, so no ACL would be enforced; on each node, ") +
                   kAuthorizationLines};
}

bool RightsGuard::IgnoresAcls() const {
  return refuses_acls_ && controller_.metadata().image()->clients().acls.size() != 0;
}

Status RightsGuard::AwaitStart() {
  if (needs_lease_) first_lease_.get_future().wait_for(kFirstLeaseWait);
  std::promise<bool> ignores;
  std::future<bool> answer = ignores.get_future();
  executor_.Post([this, ignores = std::move(ignores)]() mutable { ignores.set_value(IgnoresAcls()); });
  if (!answer.get()) return {};
  return Error{ErrorCode::kConfig,
               std::string("security.authorization is not set, and the cluster has ACLs; ") + kAuthorizationLines};
}

void RightsGuard::OnServing() {
  if (!needs_lease_) return;
  lease_.emplace(max_age_, executor_.Now());
  Check();
}

void RightsGuard::Stop() {
  lease_.reset();
  timer_.Cancel();
}

void RightsGuard::Check() {
  controller_.metadata().ConfirmCurrent([this, began = executor_.Now()](const Status& current) {
    if (current.ok() && lease_) OnConfirmed(began);
  });
  ScheduleCheck();
}

void RightsGuard::ScheduleCheck() {
  timer_.Start(lease_->UntilNextCheck(executor_.Now()), [this] { Check(); });
}

// The end reaches each shard after the images that the check has waited for.
void RightsGuard::OnConfirmed(Instant began) {
  lease_->OnConfirmed(began);
  for (const auto& shard : controller_.context().shards)
    shard->executor.Post([&copy = lease_ends_[shard->id.value], end = lease_->end()] { copy = end; });
  if (!std::exchange(had_lease_, true)) first_lease_.set_value();
  ScheduleCheck();
}

// The first lease of a node that returns later includes the change.
void RightsGuard::FindUnreached(Callback<admin::Unreached> done) {
  if (!needs_lease_) return done({});
  std::vector<NodeId> others;
  for (const metadata::Broker& broker : controller_.metadata().image()->Brokers()) {
    if (broker.id != controller_.context().self()) others.push_back(broker.id);
  }
  auto report = [this, others, end = executor_.Now() + max_age_,
                 done = std::move(done)](const std::vector<Status>& answers) mutable {
    admin::Unreached unreached;
    for (size_t i = 0; i < others.size(); ++i) {
      // A node of release 0.5.0 shows only that it is connected.
      if (!answers[i].ok() && answers[i].error().code != ErrorCode::kUnsupportedVersion)
        unreached.nodes.push_back(others[i]);
    }
    if (controller_.metadata().image()->cluster_version() >= metadata::kRightsLeaseVersion)
      unreached.refuse_in = std::max<Duration>(end - executor_.Now(), Duration(0));
    done(std::move(unreached));
  };
  GatherAll<Status>(others.size(), std::move(report), [&](size_t i, Callback<Status> slot) {
    cluster::Call<cluster::Empty>(
        controller_.context().calls, others[i], cluster::Method::kConfirmCurrent, cluster::Empty{},
        kConfirmationTimeout,
        [slot = std::move(slot)](const Result<cluster::Empty>& answer) mutable { slot(StatusOf(answer)); });
  });
}

std::vector<model::Finding> RightsGuard::Findings() const {
  std::vector<model::Finding> found;
  if (lease_ && lease_->IsOverdue(executor_.Now())) {
    found.push_back(health::Found("unconfirmed_rights",
                                  "it could not confirm its users and ACLs within security.max_metadata_age, and "
                                  "disconnects the clients that depend on them"));
  }
  if (IgnoresAcls()) {
    found.push_back(health::Found(
        "ignored_acls", std::string("it enforces none of the ACLs of the cluster; ") + kAuthorizationLines, true));
  }
  return found;
}

}  // namespace chronik::main
