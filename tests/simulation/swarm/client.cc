// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/client.h"

namespace chronik::sim::swarm {

void Client::Wait(const std::function<void(const std::function<void()>&)>& start) {
  Scheduler& scheduler = cluster_.scheduler();
  if (Scheduler::CurrentThread() != nullptr) {
    start([&scheduler, ticket = Scheduler::NextWait()] { scheduler.Wake(ticket); });
    return Scheduler::Block("a broker");
  }
  bool woken = false;
  start([&woken] { woken = true; });
  while (!woken && cluster_.violation().empty()) scheduler.RunOne();
  if (!cluster_.violation().empty()) throw Violated{cluster_.violation()};
}

void Client::Sleep(Duration duration) {
  Wait([&](const std::function<void()>& wake) { cluster_.scheduler().After(duration, wake); });
}

bool Client::Poll(Duration timeout, const std::function<bool()>& holds) {
  for (const Instant end = Now() + timeout; !holds(); Sleep(50ms)) {
    if (Now() >= end) return false;
  }
  return true;
}

void Client::Await(const std::string& what, const std::function<bool()>& holds) {
  if (Poll(60s, holds)) return;
  cluster_.scheduler().trace().Line(Now(), cluster_.Describe());
  throw Violated{"liveness: " + what};
}

void Client::AwaitSettled() {
  std::string why;
  Await(why, [&] { return cluster_.Settled(&why); });
}

std::optional<std::string> Client::Inquire(size_t slot, brokers::Question question) {
  std::optional<std::string> text;
  Wait([&](const std::function<void()>& wake) {
    brokers::Inquire(caller_, slot, question, [&text, wake](const brokers::Reasons* reasons) {
      if (reasons != nullptr) {
        std::string& all = text.emplace();
        for (const admin::Reason& reason : *reasons)
          all += std::string(all.empty() ? "" : "; ") + reason.kind + " " + reason.topic + ": " + reason.message;
      }
      wake();
    });
  });
  return text;
}

size_t Client::LeaderOf(GroupId group) {
  const size_t slot = AnySlot();
  brokers::Node* const node = cluster_.serving(slot);
  const NodeId leader = node != nullptr ? node->broker().on(ShardId(0)).cluster.leader(group).leader : NodeId(0);
  return leader != NodeId(0) ? leader.value - 1 : slot;
}

const replica::Replica* Client::ReplicaAt(size_t slot, GroupId group) const {
  brokers::Node* const node = cluster_.serving(slot);
  const replica::Replica* const replica = node != nullptr ? node->broker().replica(group) : nullptr;
  return replica != nullptr && replica->raft() != nullptr ? replica : nullptr;
}

std::optional<std::vector<model::FetchOutcome>> Client::Fetch(size_t slot, const model::FetchRequest& request) {
  return Call<std::vector<model::FetchOutcome>>(
      slot, [request](broker::Broker& broker, auto answer) { broker.data.Fetch(request, answer); });
}

std::optional<groups::Response> Client::AskGroup(const std::string& group, const groups::Request& request) {
  const auto found = Call<std::optional<model::PartitionRef>>(AnySlot(), [group](broker::Broker& broker, auto answer) {
    broker.groups.PrepareGroups(
        [&broker, group, answer](const Status&) { answer(broker.groups.CoordinatorOf(group)); });
  });
  if (!found || !*found) return std::nullopt;
  return Call<groups::Response>(LeaderOf((*found)->group), [group, request](broker::Broker& broker, auto answer) {
    broker.groups.AskGroup(group, request, answer);
  });
}

std::optional<txn::Response> Client::AskTransaction(const std::string& id, const txn::Request& request) {
  const auto found = Call<std::optional<model::PartitionRef>>(AnySlot(), [id](broker::Broker& broker, auto answer) {
    broker.transactions.PrepareTransactions(
        [&broker, id, answer](const Status&) { answer(broker.transactions.TransactionCoordinatorOf(id)); });
  });
  if (!found || !*found) return std::nullopt;
  return Call<txn::Response>(LeaderOf((*found)->group), [id, request](broker::Broker& broker, auto answer) {
    broker.transactions.AskTransactionCoordinator(id, request, answer);
  });
}

}  // namespace chronik::sim::swarm
