// SPDX-License-Identifier: Apache-2.0
// Produce (key 0): record batches for any number of partitions.
#include "kernel/protocol/generated/produce.h"

#include <utility>
#include <vector>

#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"
#include "kernel/base/detach.h"
#include "kernel/records/batch.h"

namespace chronik::api {
namespace {

using protocol::ProduceRequest;
using protocol::ProduceResponse;

constexpr int16_t kFirstWithZstd = 7;
constexpr int16_t kFirstWithAbortable = 11;
constexpr int16_t kFirstThatAdds = 12;  // the partition to the transaction (KIP-890)
constexpr int16_t kFirstWithTopicIds = 13;
constexpr int16_t kLowestServed = 3;  // record batch v2

// Where the outcome of one item of the broker's request goes in the response.
struct Place {
  size_t topic;
  size_t partition;
  model::PartitionRef ref;
};

struct Work {
  CallPtr call;
  ProduceResponse response;
  std::vector<Place> places;
  model::Acks acks = model::Acks::kAll;
};

// Versions 0 to 2 carry message sets of an older magic. No client sends them after it has seen the table: see there.
void RefuseOldVersion(CallPtr call) {
  call->Close("Produce version " + std::to_string(call->version()) + ": record batches need version 3 or later");
}

void Fill(ProduceResponse::PartitionProduceResponse& out, const model::ProduceOutcome& outcome) {
  out.error_code = ToCode(outcome.error);
  out.error_message = ToMessage(outcome.error);
  for (const records::BadRecord& bad : outcome.bad_records) out.record_errors.push_back({bad.index, bad.why});
  out.base_offset = outcome.base_offset.value;
  out.log_append_time_ms = outcome.log_append_time_ms;
  out.log_start_offset = outcome.log_start_offset.value;
  if (outcome.error && outcome.error->code == ErrorCode::kNotLeader && outcome.leader.leader != NodeId(0)) {
    out.current_leader = {static_cast<int32_t>(outcome.leader.leader.value), outcome.leader.epoch};
  }
}

void NoteIfSlowest(const model::PartitionRef& partition, const model::ProduceOutcome& outcome, RequestTimes& times) {
  if (times.slowest && outcome.disk + outcome.replicas <= times.disk + times.replicas) return;
  times.slowest = partition;
  times.disk = outcome.disk;
  times.replicas = outcome.replicas;
}

void NoteIfFirstError(const model::PartitionRef& partition, const model::ProduceOutcome& outcome, Call& call) {
  if (!outcome.error || call.subject.kind != nullptr) return;
  if (const metadata::TopicPtr topic = call.broker.cluster.image()->FindTopic(partition.topic))
    call.subject = {"topic", topic->name, ToCode(outcome.error), outcome.error->message};
}

void Finish(Work work, std::vector<model::ProduceOutcome> outcomes) {
  bool failed = false;
  bool moved = false;
  bool misdirected = false;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    auto& partition = work.response.responses[work.places[i].topic].partition_responses[work.places[i].partition];
    Fill(partition, outcomes[i]);
    NoteIfSlowest(work.places[i].ref, outcomes[i], work.call->times);
    NoteIfFirstError(work.places[i].ref, outcomes[i], *work.call);
    moved |= partition.current_leader.leader_id >= 0;
    misdirected |= outcomes[i].misdirected();
  }
  for (const auto& topic : work.response.responses) {
    for (const auto& partition : topic.partition_responses) failed |= partition.error_code != 0;
  }
  if (work.acks == model::Acks::kNone) {
    // The client hears nothing; a closed connection is the only sign that something went wrong, as with Apache Kafka.
    work.call->NoteErrors(work.response);
    // Requests that the client has sent meanwhile are still stored or forwarded: it will not repeat them.
    if (misdirected) return work.call->HangUp("a Produce request with acks=0 came to a broker that does not lead");
    if (failed) return work.call->HangUp("a Produce request with acks=0 failed");
    return work.call->NoReply();
  }
  if (moved) {
    work.response.node_endpoints = Endpoints<ProduceResponse::NodeEndpoint>(*work.call);
  }
  work.call->Reply(work.response);
}

std::shared_ptr<const model::Sender> SenderOf(const Call& call) {
  constexpr size_t kClientIdBytesMax = 100;
  const std::string_view id =
      call.header.client_id ? std::string_view(*call.header.client_id).substr(0, kClientIdBytesMax) : "";
  auto& sender = call.session.sender;
  if (!sender || sender->client_id != id)
    sender =
        std::make_shared<model::Sender>(model::Sender{call.origin.peer, call.session.principal(), std::string(id)});
  return sender;
}

// The batches decide whether a request is transactional: a client could leave its transactional id out.
int16_t CheckTransactionalId(const Call& call, const ProduceRequest& request) {
  if (!call.access.enforced()) return 0;
  for (const auto& topic : request.topic_data) {
    for (const auto& [index, batch] : topic.partition_data) {
      if (!batch || batch->size() < records::kAttributesAt + sizeof(uint16_t)) continue;
      if ((LoadBig<uint16_t>(batch->data() + records::kAttributesAt) & records::kTransactionalBit) == 0) continue;
      if (!request.transactional_id)
        return protocol::ToInt16(protocol::KafkaError::kTransactionalIdAuthorizationFailed);
      return call.access.Check(kWriteTransactionalId, *request.transactional_id);
    }
  }
  return 0;
}

}  // namespace

void HandleProduce(CallPtr call) {
  if (call->version() < kLowestServed) return RefuseOldVersion(std::move(call));
  ProduceRequest request;
  if (!call->Decode(&request)) return;
  Work work;
  model::ProduceRequest ask;
  std::optional<Error> refused;
  if (request.acks != 0 && request.acks != 1 && request.acks != -1) {
    refused = Error{ErrorCode::kInvalidArgument, "acks is 0, 1 or -1"};
  }
  call->throttle.Charge(metadata::QuotaKind::kProducedBytes, static_cast<double>(call->reader.position()));
  const int16_t all_denied = CheckTransactionalId(*call, request);
  const bool by_id = call->version() >= kFirstWithTopicIds;
  const metadata::ImagePtr image = call->broker.cluster.image();
  for (ProduceRequest::TopicProduceData& topic : request.topic_data) {
    auto& out_topic = work.response.responses.emplace_back();
    out_topic.name = topic.name;
    out_topic.topic_id = topic.topic_id;
    auto found = FindTopic(*image, by_id, topic.topic_id, topic.name);
    const int16_t denied = all_denied != 0 ? all_denied : CheckTopic(call->access, kWriteTopic, found, topic.name);
    found = NotInternal(std::move(found));
    for (ProduceRequest::PartitionProduceData& partition : topic.partition_data) {
      auto& out = out_topic.partition_responses.emplace_back();
      out.index = partition.index;
      out.base_offset = -1;
      out.error_code = denied;
      if (denied != 0) continue;
      const auto ref =
          found.ok() ? FindPartition(**found, partition.index) : Result<model::PartitionRef>(found.error());
      if (refused || !ref.ok()) {
        const Error& error = refused ? *refused : ref.error();
        out.error_code = request.acks < -1 || request.acks > 1
                             ? protocol::ToInt16(protocol::KafkaError::kInvalidRequiredAcks)
                             : ToCode(error.code);
        out.error_message = error.message;
        continue;
      }
      work.places.push_back({work.response.responses.size() - 1, out_topic.partition_responses.size() - 1, *ref});
      ask.items.push_back({*ref, partition.records ? std::move(*partition.records) : Bytes()});
    }
  }
  // The log caches them for long.
  for (model::ProduceItem& item : ask.items) DetachIfSmall(item.records, item.records.size(), call->reader.position());
  work.acks = refused ? model::Acks::kAll : static_cast<model::Acks>(request.acks);
  ask.acks = work.acks;
  ask.sender = SenderOf(*call);
  ask.timeout = std::chrono::milliseconds(request.timeout_ms);
  ask.zstd_allowed = call->version() >= kFirstWithZstd;
  ask.transaction = {std::move(request.transactional_id), call->version() >= kFirstThatAdds,
                     call->version() >= kFirstWithAbortable};
  broker::Broker& broker = call->broker;
  work.call = std::move(call);
  broker.data.Produce(std::move(ask), [work = std::move(work)](std::vector<model::ProduceOutcome> outcomes) mutable {
    Finish(std::move(work), std::move(outcomes));
  });
}

}  // namespace chronik::api
