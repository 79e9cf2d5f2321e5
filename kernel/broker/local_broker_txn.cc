// SPDX-License-Identifier: Apache-2.0
// Transactions: `__transaction_state`, and the way of a question to the coordinator of its transactional id.
#include <algorithm>
#include <map>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/base/wire.h"
#include "kernel/broker/local_broker.h"

namespace chronik::broker {
namespace {

using txn::TxnError;

constexpr std::chrono::seconds kCallTimeout{10};
constexpr size_t kNameMax = 32767;

ErrorCode ToErrorCode(TxnError error) {
  switch (error) {
    case TxnError::kNone: break;
    case TxnError::kCoordinatorLoadInProgress: return ErrorCode::kCoordinatorLoadInProgress;
    case TxnError::kCoordinatorNotAvailable: return ErrorCode::kCoordinatorNotAvailable;
    case TxnError::kNotCoordinator: return ErrorCode::kNotCoordinator;
    case TxnError::kPolicyViolation: return ErrorCode::kPolicyViolation;
    case TxnError::kInvalidRequest: return ErrorCode::kInvalidArgument;
    case TxnError::kInvalidTxnState:
    case TxnError::kTransactionalIdNotFound: return ErrorCode::kInvalidTransaction;
    case TxnError::kInvalidProducerIdMapping: return ErrorCode::kInvalidProducerIdMapping;
    case TxnError::kInvalidTransactionTimeout: return ErrorCode::kInvalidTransactionTimeout;
    case TxnError::kConcurrentTransactions: return ErrorCode::kConcurrentTransactions;
    case TxnError::kProducerFenced: return ErrorCode::kInvalidProducerEpoch;  // what a producer hears from partitions
    case TxnError::kTransactionAbortable: return ErrorCode::kTransactionAbortable;
  }
  return ErrorCode::kInternal;
}

Status ToStatus(const txn::Response& response) {
  TxnError error = std::visit([](const auto& reply) { return reply.error; }, response);
  const auto* const verified = std::get_if<txn::VerifyPartitionsReply>(&response);
  if (error == TxnError::kNone && verified != nullptr && !verified->missing.empty())
    error = TxnError::kTransactionAbortable;
  if (error == TxnError::kNone) return {};
  return Error{ToErrorCode(error), "the transaction's coordinator refuses it"};
}

}  // namespace

// ---- requests ----

std::optional<model::PartitionRef> LocalBroker::TransactionCoordinatorOf(ShardId here, const std::string& id) const {
  return CoordinatingPartition(here, coordinator::kTransactionsTopic, id);
}

void LocalBroker::PrepareTransactions(ShardId here, Callback<Status> done) {
  PrepareCoordinators(here, coordinator::kTransactionsTopic, settings_.transactions_topic_partitions,
                      transactions_topic_waiters_, std::move(done));
}

void LocalBroker::AskTransactionCoordinator(ShardId here, const std::string& id, txn::Request request,
                                            Callback<txn::Response> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  const auto coordinator = TransactionCoordinatorOf(here, id);
  if (!coordinator) return answer(txn::Refused(request, TxnError::kNotCoordinator));
  partition::ShardState& target = map_.of(coordinator->group);
  target.executor.Post(
      [this, &target, group = coordinator->group, request = std::move(request), answer = std::move(answer)]() mutable {
        const auto host = On(target).txn_hosts.find(group);
        if (host == On(target).txn_hosts.end()) return answer(txn::Refused(request, TxnError::kNotCoordinator));
        host->second->Ask(std::move(request), std::move(answer));
      });
}

void LocalBroker::ListTransactions(ShardId here, txn::ListTransactions request,
                                   Callback<txn::ListTransactionsReply> done) {
  Executor& asking = shard(here).executor;
  coordinator::TransactionScans& scans = On(shard(here)).transaction_scans;
  auto all = std::make_shared<Gather<std::vector<txn::Response>>>(
      shards_.size(), [&scans, pattern = std::exchange(request.pattern, nullptr),
                       done = std::move(done)](const std::vector<std::vector<txn::Response>>& shards) mutable {
        txn::ListTransactionsReply list;
        for (const auto& responses : shards) {
          for (const txn::Response& response : responses) {
            const auto& reply = std::get<txn::ListTransactionsReply>(response);
            if (reply.error == TxnError::kNotCoordinator) continue;
            if (reply.error != TxnError::kNone) list.error = reply.error;
            list.transactions.insert(list.transactions.end(), reply.transactions.begin(), reply.transactions.end());
          }
        }
        if (!pattern) return done(std::move(list));
        scans.Add(pattern, std::move(list), std::move(done));
      });
  for (size_t i = 0; i < shards_.size(); ++i) {
    shards_[i]->executor.Post([this, &state = *shards_[i], &asking, request, all, i] {
      const auto answer = [&asking, all, i](std::vector<txn::Response> responses) {
        asking.Post([all, i, responses = std::move(responses)]() mutable { all->Put(i, std::move(responses)); });
      };
      if (On(state).txn_hosts.empty()) return answer({});
      auto gather = std::make_shared<Gather<txn::Response>>(On(state).txn_hosts.size(), answer);
      size_t next = 0;
      for (const auto& [group, host] : On(state).txn_hosts)
        host->Ask(request, [gather, k = next++](txn::Response response) { gather->Put(k, std::move(response)); });
    });
  }
}

// ---- what partitions ask ----

void LocalBroker::AskTransaction(ShardId here, model::TransactionQuestion question, Callback<Status> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  const auto coordinator = TransactionCoordinatorOf(here, question.transactional_id);
  const model::LeaderInfo leads = coordinator ? leader(here, coordinator->group) : model::LeaderInfo{};
  if (leads.leader == settings_.node_id) return AskTransactionHere(here, std::move(question), std::move(answer));
  if (leads.leader == NodeId{} || !calls_)
    return answer(Error{ErrorCode::kNotCoordinator, "the transactional id has no coordinator now"});
  WireWriter out;
  out.Put(std::string_view(question.transactional_id));
  out.Put(question.producer_id);
  out.Put(question.producer_epoch);
  out.Put(question.topic);
  out.Put(question.partition);
  out.Put(static_cast<uint8_t>(question.add));
  home().executor.Post(
      [this, to = leads.leader, bytes = Bytes::Copy(out.bytes()), answer = std::move(answer)]() mutable {
        calls_->Call(to, cluster::Method::kAskTransaction, bytes, kCallTimeout,
                     [answer = std::move(answer)](const Result<Bytes>& said) mutable {
                       if (said.ok()) return answer({});
                       // To be asked again: to add what is there changes nothing.
                       const bool unheard =
                           said.error().code == ErrorCode::kNotLeader || said.error().code == ErrorCode::kTimedOut;
                       answer(unheard ? Error{ErrorCode::kNotCoordinator, said.error().message} : said.error());
                     });
      });
}

// A partition is in a transaction by its topic's name, as in the records of Kafka.
void LocalBroker::AskTransactionHere(ShardId here, model::TransactionQuestion question, Callback<Status> done) {
  const metadata::TopicPtr topic = shard(here).image ? shard(here).image->FindTopic(question.topic) : nullptr;
  if (!topic) return done(Error{ErrorCode::kNotCoordinator, "the coordinator does not know the topic (yet)"});
  const txn::ProducerAndEpoch producer{question.producer_id, question.producer_epoch};
  const std::set<txn::PartitionName> partitions{{topic->name, question.partition.value}};
  const auto answer = [done = std::make_shared<Callback<Status>>(std::move(done))](const txn::Response& response) {
    (*done)(ToStatus(response));
  };
  const std::string& id = question.transactional_id;
  if (question.add) {
    AskTransactionCoordinator(here, id, txn::AddPartitions{id, producer, partitions, txn::kBumpsEveryTime}, answer);
  } else {
    AskTransactionCoordinator(here, id, txn::VerifyPartitions{id, producer, partitions}, answer);
  }
}

void LocalBroker::OnTransactionAsked(ByteView request, cluster::Calls::Answer answer) {
  WireReader in(request);
  model::TransactionQuestion question;
  question.transactional_id = in.TakeString(kNameMax);
  question.producer_id = in.TakeId<ProducerId>();
  question.producer_epoch = in.Take<int16_t>();
  question.topic = in.TakeTopicId();
  question.partition = in.TakeId<PartitionId>();
  question.add = in.Take<uint8_t>() != 0;
  if (!in.done()) return answer(Error{ErrorCode::kInvalidArgument, "a request that cannot be read"});
  AskTransactionHere(home().id, std::move(question), [answer = std::move(answer)](const Status& status) mutable {
    answer(status.ok() ? Result<Bytes>(Bytes()) : status.error());
  });
}

void LocalBroker::NewProducer(ShardId shard_id, Callback<Result<model::NewProducerId>> done) {
  AllocateProducerId(shard_id, std::move(done));
}

void LocalBroker::CatchUpWithMetadata(ShardId shard_id, Callback<Status> done) {
  MetadataConfirmerFor(shard(shard_id))(std::move(done));
}

// ---- hosts ----

void LocalBroker::StopTxnHosts(partition::ShardState& target) {
  for (const auto& [group, host] : On(target).txn_hosts) host->Stop();
  On(target).txn_hosts.clear();
  On(target).transaction_scans.Stop();
}

}  // namespace chronik::broker
