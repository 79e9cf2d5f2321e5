// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/txn_host.h"

#include <utility>

#include "kernel/raft/recover.h"
#include "kernel/records/builder.h"

namespace chronik::coordinator {
namespace {

using txn::TxnError;

constexpr std::chrono::milliseconds kMarkerRetryInterval{100};

// Producers do not retry after these.
bool IsFinalRefusal(const txn::Response& response) {
  const auto* const verified = std::get_if<txn::VerifyPartitionsReply>(&response);
  if (verified != nullptr && !verified->missing.empty()) return true;
  switch (std::visit([](const auto& reply) { return reply.error; }, response)) {
    case TxnError::kInvalidTxnState:
    case TxnError::kInvalidProducerIdMapping:
    case TxnError::kProducerFenced:
    case TxnError::kTransactionalIdNotFound:
    case TxnError::kTransactionAbortable: return true;
    default: return false;
  }
}

}  // namespace

TxnHost::TxnHost(controller::Controller& controller, MarkerChannel& markers, const partition::ShardState& shard,
                 PartitionLog partition)
    : CoordinatorRuntime(shard.executor, partition,
                         RecentTombstones::BytesFor(controller.context().settings.groups.max_total_bytes,
                                                    controller.context().settings.transactions_topic_partitions)),
      controller_(controller),
      markers_(markers),
      shard_(shard.id) {}

CoordinatorReplay TxnHost::CreateCoordinator() {
  epoch_ = static_cast<int32_t>(partition_->term().value);
  coordinator_ = std::make_unique<txn::Coordinator>(controller_.context().settings.transactions);
  return {[coordinator = coordinator_.get(), epoch = epoch_](const records::BatchView& batch,
                                                             const records::RecordView& record) {
    return coordinator->Replay(*record.key, record.value,
                               raft::MayHaveBeenRecovered(batch.partition_leader_epoch(), epoch));
  }};
}

void TxnHost::StartCoordinator() {
  txn::Output output;
  coordinator_->Start(Now(), &output);
  CarryOut(std::move(output));
}

bool TxnHost::Writes(const txn::Request& request) const {
  return !std::holds_alternative<txn::VerifyPartitions>(request) &&
         !std::holds_alternative<txn::DescribeTransaction>(request) &&
         !std::holds_alternative<txn::ListTransactions>(request);
}

void TxnHost::Serve(txn::Request request, Callback<txn::Response> done) {
  if (const auto* init = std::get_if<txn::InitProducer>(&request)) return ServeWithProducerId(*init, std::move(done));
  if (const auto* end = std::get_if<txn::EndTransaction>(&request)) return ServeWithProducerId(*end, std::move(done));
  const auto* const add = std::get_if<txn::AddPartitions>(&request);
  if (add != nullptr && coordinator_->AwaitsMarkers(add->id)) return AwaitMarkers(*add, std::move(done));
  Admit(request, std::move(done));
}

// Markers take about one sync. After CONCURRENT_TRANSACTIONS the producer would pause for 20 ms.
void TxnHost::AwaitMarkers(const txn::AddPartitions& request, Callback<txn::Response> done) {
  constexpr std::chrono::milliseconds kPatience{50};
  const auto timer = executor_.Schedule(kPatience, [this, loaded = StillLoaded(), id = request.id] {
    if (loaded()) AdmitEarlyRequests(id);
  });
  early_.emplace(request.id, EarlyRequest{request, std::move(done), timer});
}

void TxnHost::AdmitEarlyRequests(const std::string& id) {
  while (auto node = early_.extract(id)) {
    EarlyRequest& early = node.mapped();
    executor_.Cancel(early.timer);
    const auto refusal = Refusal(true);
    refusal ? early.done(txn::Refused(early.request, *refusal)) : Admit(early.request, std::move(early.done));
  }
}

void TxnHost::Abandon(TxnError code, txn::Output& /*output*/) {
  held_markers_.clear();
  for (auto& [id, early] : std::exchange(early_, {})) early.done(txn::Refused(early.request, code));
}

template <class Kind>
void TxnHost::ServeWithProducerId(const Kind& request, Callback<txn::Response> done) {
  if (request.new_producer || !coordinator_->NeedsProducerId(request)) return Admit(request, std::move(done));
  controller_.AllocateProducerId(shard_, [this, loaded = StillLoaded(), asked = Kind(request), done = std::move(done)](
                                             const Result<model::NewProducerId>& producer) mutable {
    if (!loaded()) return done(txn::Refused(asked, TxnError::kNotCoordinator));
    if (!producer.ok()) return done(txn::Refused(asked, TxnError::kCoordinatorNotAvailable));
    asked.new_producer = producer->id;
    Ask(std::move(asked), std::move(done));
  });
}

void TxnHost::Append(const txn::Append& append) {
  const txn::EncodedRecord& record = append.record;
  records::BatchBuilder builder;
  builder.Add(executor_.WallNow(), AsBytes(record.key),
              record.value ? std::optional(AsBytes(*record.value)) : std::nullopt);
  EnqueueBatch(append.sequence, builder.Build(), false);
}

// A deposed leader may have missed what its successor did, so a final refusal waits for a read barrier.
void TxnHost::Respond(txn::Response response, Callback<txn::Response> done) {
  if (!IsFinalRefusal(response)) return done(std::move(response));
  partition_->ProveLeadership([response = std::move(response), done = std::move(done)](const Status& leads) mutable {
    done(leads.ok() ? std::move(response) : txn::Failed(response, TxnError::kNotCoordinator));
  });
}

void TxnHost::Hold(txn::Output& output) {
  for (txn::Markers& markers : output.markers) {
    const uint64_t after = markers.after;
    held_markers_.emplace(after, std::move(markers));
  }
}

void TxnHost::OnCommitted() {
  while (!held_markers_.empty() && held_markers_.begin()->first <= committed())
    WriteMarkers(held_markers_.extract(held_markers_.begin()).mapped(), false);
}

void TxnHost::WriteMarkers(const txn::Markers& markers, bool metadata_current) {
  markers_.Write(shard_, markers, epoch_,
                 [this, loaded = StillLoaded(), markers, metadata_current](MarkerChannel::Outcome outcome) {
                   if (loaded()) OnMarkersWritten(markers, metadata_current, std::move(outcome));
                 });
}

// Missing markers are retried for as long as this coordinator is loaded: nothing else can end the transaction.
void TxnHost::OnMarkersWritten(txn::Markers markers, bool metadata_current, MarkerChannel::Outcome outcome) {
  const auto loaded = StillLoaded();
  if (metadata_current) outcome.written.merge(outcome.unknown);
  for (const txn::PartitionName& partition : outcome.written) {
    if (markers.partitions.erase(partition) == 0) continue;
    deferred_.Run([this, done = txn::MarkerDone{markers.id, markers.after, partition}] { Step(0, done); });
    if (!loaded()) return;
  }
  if (markers.partitions.empty()) return AdmitEarlyRequests(markers.id);
  const auto retry = [this, loaded, markers = std::move(markers)](bool current, Duration delay) {
    executor_.Schedule(delay, [this, loaded, markers, current] {
      if (loaded()) WriteMarkers(markers, current);
    });
  };
  if (metadata_current || outcome.unknown.empty()) return retry(metadata_current, kMarkerRetryInterval);
  controller_.CatchUpWithMetadata(shard_, [retry](const Status& caught_up) {
    retry(caught_up.ok(), caught_up.ok() ? Duration(0) : kMarkerRetryInterval);
  });
}

}  // namespace chronik::coordinator
