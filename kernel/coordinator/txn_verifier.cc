// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/txn_verifier.h"

#include <set>
#include <utility>

#include "kernel/cluster/rpc.h"

namespace chronik::coordinator {
namespace {

ErrorCode ToErrorCode(txn::TxnError error) {
  using txn::TxnError;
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
    case TxnError::kProducerFenced: return ErrorCode::kInvalidProducerEpoch;  // the error of a Produce response
    case TxnError::kTransactionAbortable: return ErrorCode::kTransactionAbortable;
  }
  return ErrorCode::kInternal;
}

Status ToStatus(const txn::Response& response) {
  txn::TxnError error = std::visit([](const auto& reply) { return reply.error; }, response);
  const auto* const verified = std::get_if<txn::VerifyPartitionsReply>(&response);
  if (error == txn::TxnError::kNone && verified != nullptr && !verified->missing.empty())
    error = txn::TxnError::kTransactionAbortable;
  if (error == txn::TxnError::kNone) return {};
  return Error{ToErrorCode(error), "the transaction's coordinator refuses it"};
}

}  // namespace

TxnVerifier::TxnVerifier(controller::Controller& controller, Router<TxnHost>& transactions)
    : controller_(controller), transactions_(transactions) {
  cluster::Serve<model::TransactionQuestion, cluster::Empty>(
      controller.context().calls, cluster::Method::kAskTransaction,
      [this](NodeId, const model::TransactionQuestion& question, Callback<Result<cluster::Empty>> respond) {
        AskLocally(ShardId(0), question, [respond = std::move(respond)](const Status& status) mutable {
          status.ok() ? respond(cluster::Empty{}) : respond(status.error());
        });
      });
}

void TxnVerifier::AskTransaction(ShardId here, model::TransactionQuestion question, Callback<Status> done) {
  const auto coordinator = transactions_.CoordinatorOf(here, question.transactional_id);
  const NodeId leader = coordinator ? controller_.state(here).leader(coordinator->group).leader : NodeId(0);
  if (leader == NodeId(0) || leader == controller_.context().self()) return AskLocally(here, question, std::move(done));
  controller_.CallFrom(here, std::move(done), [this, leader, question = std::move(question)](auto answer) {
    AskRemotely(leader, question, std::move(answer));
  });
}

// The coordinator knows partitions by topic name, as Kafka's record format does.
void TxnVerifier::AskLocally(ShardId here, const model::TransactionQuestion& question, Callback<Status> done) {
  const metadata::TopicPtr topic = controller_.state(here).image->FindTopic(question.topic);
  if (!topic) {
    return AnswerOn(controller_.context().shards.at(here).executor, std::move(done))(
        Error{ErrorCode::kNotCoordinator, "the coordinator does not know the topic (yet)"});
  }
  const std::string& id = question.transactional_id;
  const txn::ProducerAndEpoch producer{question.producer_id, question.producer_epoch};
  const std::set<txn::PartitionName> partitions{{topic->name, question.partition.value}};
  txn::Request request = txn::VerifyPartitions{id, producer, partitions};
  if (question.add) request = txn::AddPartitions{id, producer, partitions, txn::kBumpsEveryTime};
  transactions_.Ask(here, id, std::move(request),
                    [done = std::move(done)](const txn::Response& response) mutable { done(ToStatus(response)); });
}

// A question without an answer becomes kNotCoordinator, so that it is retried: adding a partition twice is harmless.
void TxnVerifier::AskRemotely(NodeId leader, const model::TransactionQuestion& question, Callback<Status> done) {
  cluster::Call<cluster::Empty>(
      controller_.context().calls, leader, cluster::Method::kAskTransaction, question,
      controller_.context().settings.commit_rpc_timeout(),
      [done = std::move(done)](const Result<cluster::Empty>& response) mutable {
        const bool unanswered = !response.ok() && (response.error().code == ErrorCode::kNotLeader ||
                                                   response.error().code == ErrorCode::kTimedOut);
        done(unanswered ? Error{ErrorCode::kNotCoordinator, response.error().message} : StatusOf(response));
      });
}

}  // namespace chronik::coordinator
