// SPDX-License-Identifier: Apache-2.0
// TxnOffsetCommit (key 28): how far a group has come, if the transaction commits.
#include "kernel/protocol/generated/txn_offset_commit.h"

#include <utility>

#include "kernel/api/errors.h"
#include "kernel/api/group_call.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

constexpr int16_t kFirstThatAdds = 5;          // the group to the transaction (KIP-890)
constexpr int16_t kFirstLikeOffsetCommit = 6;  // topic ids, and the errors of KIP-848

groups::TxnOffsetCommit ToCommit(const Call& call, const TxnOffsetCommitRequest& request) {
  groups::TxnOffsetCommit txn;
  txn.commit.group = request.group_id;
  txn.commit.member = request.member_id;
  txn.commit.instance = request.group_instance_id;
  txn.commit.generation = request.generation_id_or_member_epoch;
  txn.producer_id = ProducerId(request.producer_id);
  txn.producer_epoch = request.producer_epoch;
  txn.transactional_id = request.transactional_id;
  txn.add_partition = call.version() >= kFirstThatAdds;
  txn.knows_group_errors = call.version() >= kFirstLikeOffsetCommit;
  return txn;
}

using Places = std::vector<std::pair<size_t, size_t>>;  // of what was asked of the coordinator, in the response

void Respond(CallPtr call, TxnOffsetCommitResponse response, const Places& places,
             const groups::OffsetCommitReply& reply) {
  for (size_t i = 0; i < places.size(); ++i)
    response.topics[places[i].first].partitions[places[i].second].error_code = ToCode(reply.partitions[i].error);
  call->Reply(response);
}

}  // namespace

void HandleTxnOffsetCommit(CallPtr call) {
  TxnOffsetCommitRequest request;
  if (!call->Decode(&request)) return;
  const metadata::ImagePtr image = call->broker.cluster.image();
  groups::TxnOffsetCommit txn = ToCommit(*call, request);
  TxnOffsetCommitResponse response;
  Places places;
  int16_t all_denied = call->access.Check(kWriteTransactionalId, request.transactional_id);
  if (all_denied == 0) all_denied = call->access.Check(kReadGroup, request.group_id);
  for (const auto& topic : request.topics) {
    const auto found = FindTopic(*image, call->version() >= kFirstLikeOffsetCommit, topic.topic_id, topic.name);
    auto& out = response.topics.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    const int16_t denied = all_denied != 0 ? all_denied : CheckTopic(call->access, kReadTopic, found, topic.name);
    if (found.ok() && denied == 0) txn.commit.topics.push_back({(*found)->name, {}, (*found)->id});
    for (const auto& p : topic.partitions) {
      const auto known = found.ok() ? FindPartition(**found, p.partition_index) : found.error();
      out.partitions.push_back({p.partition_index, CodeOfPartition(denied, known)});
      if (out.partitions.back().error_code != 0) continue;
      places.emplace_back(response.topics.size() - 1, out.partitions.size() - 1);
      txn.commit.topics.back().partitions.push_back(
          {p.partition_index, p.committed_offset, p.committed_leader_epoch, p.committed_metadata});
    }
  }
  if (places.empty()) return call->Reply(response);  // the coordinator would begin a transaction for nothing
  AskGroup<groups::OffsetCommitReply>(std::move(call), request.group_id, std::move(txn),
                                      [response = std::move(response), places = std::move(places)](
                                          CallPtr asked, const groups::OffsetCommitReply& reply) mutable {
                                        Respond(std::move(asked), std::move(response), places, reply);
                                      });
}

}  // namespace chronik::api
