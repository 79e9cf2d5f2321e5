// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/shard_coordinators.h"

#include <utility>
#include <vector>

namespace chronik::broker {
namespace {

// Joins the lists of all coordinators. A replica that does not lead has nothing to add.
template <class Reply, class Response, class List>
Reply Merge(const std::vector<std::vector<Response>>& by_shard, List Reply::* list) {
  using Code = decltype(Reply::error);
  Reply all;
  for (const std::vector<Response>& responses : by_shard) {
    for (const Response& response : responses) {
      const auto& reply = std::get<Reply>(response);
      if (reply.error == Code::kNotCoordinator) continue;
      if (reply.error != Code::kNone) all.error = reply.error;
      (all.*list).insert((all.*list).end(), (reply.*list).begin(), (reply.*list).end());
    }
  }
  return all;
}

}  // namespace

ShardCoordinators::ShardCoordinators(controller::Controller& controller, coordinator::Coordinators& coordinators,
                                     ShardId here)
    : controller_(controller),
      coordinators_(coordinators),
      here_(here),
      scans_(controller.context().shards.at(here).executor) {}

std::optional<model::PartitionRef> ShardCoordinators::CoordinatorOf(const std::string& group) const {
  return coordinators_.groups().CoordinatorOf(here_, group);
}

void ShardCoordinators::PrepareGroups(Callback<Status> done) {
  coordinators_.groups().EnsureTopic(here_, std::move(done));
}

void ShardCoordinators::ListGroups(groups::ListGroups request, Callback<groups::ListGroupsReply> done) {
  coordinators_.groups().AskAll(here_, request, [done = std::move(done)](const auto& responses) mutable {
    done(Merge(responses, &groups::ListGroupsReply::groups));
  });
}

void ShardCoordinators::AskGroup(const std::string& group, groups::Request request, Callback<groups::Response> done) {
  coordinators_.groups().Ask(here_, group, std::move(request), std::move(done));
}

void ShardCoordinators::AllocateProducerId(Callback<Result<model::NewProducerId>> done) {
  controller_.AllocateProducerId(here_, std::move(done));
}

std::optional<model::PartitionRef> ShardCoordinators::TransactionCoordinatorOf(const std::string& id) const {
  return coordinators_.transactions().CoordinatorOf(here_, id);
}

void ShardCoordinators::WriteMarkers(std::vector<model::TransactionMarker> markers, Callback<model::Errors> done) {
  coordinators_.markers().WriteMarkersHere(here_, std::move(markers), std::move(done));
}

void ShardCoordinators::PrepareTransactions(Callback<Status> done) {
  coordinators_.transactions().EnsureTopic(here_, std::move(done));
}

// Matching a pattern can be slow, so it is done here in portions and not inside the coordinators.
void ShardCoordinators::ListTransactions(txn::ListTransactions request, Callback<txn::ListTransactionsReply> done) {
  auto pattern = std::exchange(request.pattern, nullptr);
  coordinators_.transactions().AskAll(
      here_, request, [this, pattern = std::move(pattern), done = std::move(done)](const auto& responses) mutable {
        txn::ListTransactionsReply all = Merge(responses, &txn::ListTransactionsReply::transactions);
        pattern ? scans_.Add(pattern, std::move(all), std::move(done)) : done(std::move(all));
      });
}

void ShardCoordinators::AskTransactionCoordinator(const std::string& id, txn::Request request,
                                                  Callback<txn::Response> done) {
  coordinators_.transactions().Ask(here_, id, std::move(request), std::move(done));
}

void ShardCoordinators::Stop() {
  coordinators_.Stop(here_);
  scans_.Stop();
}

}  // namespace chronik::broker
