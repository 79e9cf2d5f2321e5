// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/group_host.h"

#include <algorithm>
#include <format>
#include <utility>
#include <variant>

#include "kernel/groups/record.h"
#include "kernel/metadata/topic_restore.h"
#include "kernel/records/batch.h"
#include "kernel/records/builder.h"

namespace chronik::coordinator {
namespace {

using groups::GroupError;

constexpr std::chrono::seconds kDropOrphansRetryInterval{10};
constexpr size_t kBatchHeaderBytesMax = 1024;  // of a batch and its records
constexpr size_t kMarkerBatchBytes = 78;

// Vigna's splitmix64: a bijection whose values look random.
uint64_t Mix(uint64_t x) {
  x += 0x9E3779B97F4A7C15u;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9u;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBu;
  return x ^ (x >> 31);
}

Bytes ToBatch(const groups::Append& append, WallTime now) {
  records::BatchOptions options;
  options.transactional = append.producer.has_value();
  options.producer_id = append.producer.value_or(records::kNoProducerId);
  options.producer_epoch = append.producer_epoch;
  records::BatchBuilder builder(options);
  for (const groups::EncodedRecord& record : append.records) {
    builder.Add(now, AsBytes(record.key), record.value ? std::optional(AsBytes(*record.value)) : std::nullopt);
  }
  return builder.Build();
}

// The error of a TxnOffsetCommit whose transaction was not verified. As in Kafka, a transient one makes the client
// retry on this node.
GroupError VerificationError(ErrorCode code, bool add_partition) {
  switch (code) {
    case ErrorCode::kProducerFenced:
    case ErrorCode::kInvalidProducerEpoch: return GroupError::kInvalidProducerEpoch;
    case ErrorCode::kInvalidProducerIdMapping: return GroupError::kInvalidProducerIdMapping;
    case ErrorCode::kTransactionAbortable:
      return add_partition ? GroupError::kTransactionAbortable : GroupError::kInvalidTransactionState;
    case ErrorCode::kInvalidTransaction: return GroupError::kInvalidTransactionState;
    case ErrorCode::kNotLeader: return GroupError::kNotCoordinator;
    default: return GroupError::kCoordinatorLoadInProgress;
  }
}

Error MarkerError(GroupError error) {
  const ErrorCode code = error == GroupError::kNotCoordinator              ? ErrorCode::kNotLeader
                         : error == GroupError::kCoordinatorLoadInProgress ? ErrorCode::kCoordinatorLoadInProgress
                                                                           : ErrorCode::kCoordinatorNotAvailable;
  return {code, "the coordinator of this partition's groups is not ready"};
}

// A consumer that found no offset would follow its auto.offset.reset, and skip or repeat records.
bool AsksForRestoredOffsets(const groups::Request& request, const metadata::MetadataImage& image) {
  const auto* const fetch = std::get_if<groups::OffsetFetch>(&request);
  if (fetch == nullptr || !fetch->topics || image.kept_topics().size() == 0) return false;
  return std::ranges::any_of(*fetch->topics, [&image](const groups::OffsetFetch::Topic& asked) {
    const metadata::TopicPtr topic = image.FindTopic(asked.name);
    return topic && metadata::AwaitsGroupOffsets(*topic);
  });
}

bool AsksBeyondKnownPartitions(const groups::Request& request, const metadata::MetadataImage& image) {
  const auto* const fetch = std::get_if<groups::OffsetFetch>(&request);
  if (fetch == nullptr || !fetch->topics) return false;
  return std::ranges::any_of(*fetch->topics, [&image](const groups::OffsetFetch::Topic& asked) {
    const metadata::TopicPtr topic = image.FindTopic(asked.name);
    return topic && !asked.partitions.empty() && std::ranges::max(asked.partitions) >= std::ssize(topic->partitions);
  });
}

// Leaves out the partitions that this node's metadata does not have yet.
groups::LogsShortened KnownLosses(const controller::ClusterState& state) {
  groups::LogsShortened known;
  for (const auto& [group, losses] : state.losses) {
    const auto place = state.image->FindGroup(group);
    if (!place) continue;
    known.partitions.push_back({state.image->FindTopic(place->topic)->name, place->topic, place->partition.value,
                                state.leader(group).epoch, losses});
  }
  return known;
}

}  // namespace

GroupHost::GroupHost(controller::Controller& controller, const GroupFeatures& features,
                     const groups::Overruns& overruns, const partition::ShardState& shard, PartitionLog partition)
    : CoordinatorRuntime(shard.executor, partition,
                         RecentTombstones::BytesFor(controller.context().settings.groups.max_total_bytes,
                                                    controller.context().settings.offsets_topic_partitions)),
      controller_(controller),
      features_(features),
      shard_(shard.id),
      topics_(controller.context(), shard.id, overruns),
      seed_(controller.context().environment.random_seed(partition.ref().group)) {}

CoordinatorReplay GroupHost::CreateCoordinator() {
  // The coordinator itself refuses what is too large for the partition, because an append must not fail.
  groups::Options options = controller_.context().settings.groups;
  const auto batch = static_cast<size_t>(partition_->max_message_bytes());
  options.max_append_bytes = std::min(options.max_append_bytes, batch - std::min(batch, kBatchHeaderBytesMax));
  options.max_group_bytes = std::min(options.max_group_bytes, options.max_append_bytes);
  *order_epoch_ = std::max(*order_epoch_, partition_->term().value << 32);
  options.order_epoch = order_epoch_;
  coordinator_ =
      std::make_unique<groups::Coordinator>(options, topics_, [this] { return MakeUuid(); }, features_.types);
  groups::Coordinator* const coordinator = coordinator_.get();
  CoordinatorReplay replay;
  replay.on_record = [coordinator](const records::BatchView& from, const records::RecordView& record) {
    return from.is_transactional() ? coordinator->ReplayTransactional(from.producer_id(), *record.key, record.value)
                                   : coordinator->Replay(*record.key, record.value);
  };
  replay.on_marker = [coordinator](const records::BatchView& from, const records::EndMarker& marker) {
    coordinator->ReplayMarker(from.producer_id(), marker.commit);
  };
  return replay;
}

void GroupHost::StartCoordinator() {
  coordinator_->Start(Now());
  applied_losses_ = 0;
  CarryOut({});
  if (coordinator_->HasOrphans()) DropOrphans();
  OnLosses();
}

void GroupHost::OnLosses() {
  if (serving()) deferred_.Run([this] { ApplyLosses(); });
}

// Returns false if a loss has to wait, because the disk is full. The coordinator may be unloaded afterwards.
bool GroupHost::ApplyLosses() {
  const controller::ClusterState& state = controller_.state(shard_);
  if (applied_losses_ == state.losses_version) return true;
  const groups::LogsShortened known = KnownLosses(state);
  if (partition_->writes_refused() && !coordinator_->HasApplied(known)) return false;
  if (known.partitions.size() == state.losses.size()) applied_losses_ = state.losses_version;
  Step(0, known);
  return true;
}

// Orphans are offsets of unknown topics. Either the topic was deleted while no coordinator ran, or this node's metadata
// is behind; catching up rules out the latter. That is a write too, so it waits while the disk is full.
void GroupHost::DropOrphans() {
  const auto on_caught_up = [this, loaded = StillLoaded()](const Status& caught_up) {
    if (!loaded()) return;
    if (caught_up.ok()) return deferred_.Run([this] { Step(0, groups::DropOrphans{}); });
    executor_.Schedule(kDropOrphansRetryInterval, [this, loaded] {
      if (loaded()) DropOrphans();
    });
  };
  deferred_.Run([this, on_caught_up] { controller_.CatchUpWithMetadata(shard_, on_caught_up); });
}

// A coordinator that is still loading finds the offsets as orphans.
void GroupHost::OnTopicDeleted(const std::string& name, const TopicId& id) {
  if (serving()) deferred_.Run([this, deleted = groups::TopicDeleted{name, id}] { Step(0, deleted); });
}

// The coordinator itself decides whether a KIP-848 heartbeat writes (TakesRecords).
bool GroupHost::Writes(const groups::Request& request) const {
  if (const auto* const sync = std::get_if<groups::SyncGroup>(&request)) return !sync->assignments.empty();
  return std::holds_alternative<groups::JoinGroup>(request) || std::holds_alternative<groups::LeaveGroup>(request) ||
         std::holds_alternative<groups::OffsetCommit>(request) ||
         std::holds_alternative<groups::TxnOffsetCommit>(request) ||
         std::holds_alternative<groups::OffsetDelete>(request) ||
         std::holds_alternative<groups::DeleteGroups>(request) ||
         std::holds_alternative<groups::CopyOffsets>(request) ||
         std::holds_alternative<groups::AlterShareOffsets>(request) ||
         std::holds_alternative<groups::DeleteShareOffsets>(request);
}

// Known losses precede every request. The first offset of a transaction waits until the transaction coordinator has
// verified it.
void GroupHost::Serve(groups::Request request, Callback<groups::Response> done) {
  const uint64_t appended = enqueued();
  if (!ApplyLosses() && std::holds_alternative<groups::OffsetFetch>(request))
    return done(groups::Refused(request, GroupError::kCoordinatorNotAvailable));
  if (!serving() || enqueued() != appended) return Ask(std::move(request), std::move(done));
  if (AsksForRestoredOffsets(request, *controller_.state(shard_).image))
    return done(groups::Refused(request, GroupError::kCoordinatorLoadInProgress));
  if (AsksBeyondKnownPartitions(request, *controller_.state(shard_).image))
    return FetchWithCurrentMetadata(std::move(request), std::move(done));
  const auto* const commit = std::get_if<groups::TxnOffsetCommit>(&request);
  if (commit == nullptr) return Admit(request, std::move(done));
  partition_->VerifyTransaction(
      commit->producer_id, commit->producer_epoch,
      {commit->transactional_id, commit->add_partition, commit->add_partition},
      [this, loaded = StillLoaded(), request, add = commit->add_partition,
       done = std::move(done)](const Status& verified) mutable {
        if (!loaded()) return done(groups::Refused(request, GroupError::kNotCoordinator));
        if (!verified.ok()) return done(groups::Refused(request, VerificationError(verified.error().code, add)));
        // A queued marker would end the transaction that was verified.
        appends_.empty() ? Admit(request, std::move(done)) : Ask(std::move(request), std::move(done));
      });
}

// The client may have learnt of an added partition from another node, and must not be told that it has no offset.
void GroupHost::FetchWithCurrentMetadata(groups::Request request, Callback<groups::Response> done) {
  controller_.CatchUpWithMetadata(shard_, [this, loaded = StillLoaded(), request = std::move(request),
                                           done = std::move(done)](const Status& caught_up) mutable {
    if (!loaded()) return done(groups::Refused(request, GroupError::kNotCoordinator));
    if (!caught_up.ok()) return done(groups::Refused(request, GroupError::kCoordinatorLoadInProgress));
    Admit(request, std::move(done));
  });
}

// Members come and go too often. The kernel cannot tell them from groups in the records of a feature's groups.
bool GroupHost::IsWorthErasing(ByteView key) const {
  const auto decoded = groups::DecodeRecord(key, std::nullopt);
  if (!decoded.ok() || !decoded->has_value()) return decoded.ok();
  const groups::Record& record = **decoded;
  return std::holds_alternative<groups::OffsetRecord>(record) ||
         std::holds_alternative<groups::ClassicGroupRecord>(record) ||
         std::holds_alternative<groups::ConsumerGroupRecord>(record) ||
         std::holds_alternative<groups::ShareGroupRecord>(record);
}

void GroupHost::Append(const groups::Append& append) {
  if (!append.marker)
    return EnqueueBatch(append.sequence, ToBatch(append, executor_.WallNow()), append.producer.has_value());
  const model::TransactionMarker marker{partition_->ref(), *append.producer, append.producer_epoch,
                                        append.marker->coordinator_epoch, append.marker->commit};
  Enqueue(append.sequence, kMarkerBatchBytes,
          [this, marker](auto done) { partition_->WriteMarker(marker, std::move(done)); });
}

// A deposed coordinator would tell offsets that have been replaced, and a consumer would process records again.
void GroupHost::Respond(groups::Response response, Callback<groups::Response> done) {
  if (auto* const shares = std::get_if<groups::ShareOffsetsReply>(&response);
      shares != nullptr && shares->error == GroupError::kNone)
    return SendOrders(std::move(*shares), std::move(done));
  const auto* const fetched = std::get_if<groups::OffsetFetchReply>(&response);
  if (fetched == nullptr || fetched->error != GroupError::kNone) return done(std::move(response));
  partition_->ConfirmRead([response = std::move(response), done = std::move(done)](const Status& current) mutable {
    done(current.ok() ? std::move(response) : groups::Failed(response, GroupError::kNotCoordinator));
  });
}

void GroupHost::Hold(groups::Output& output) {
  for (const std::string& group : output.orders_due)
    executor_.Post([this, loaded = StillLoaded(), group] {
      if (loaded()) Ask(groups::ShareOffsets{group}, [](const groups::Response&) {});
    });
}

// The orders are committed. A deposed coordinator sends none, because it might start a group that has been deleted.
void GroupHost::SendOrders(groups::ShareOffsetsReply reply, Callback<groups::Response> done) {
  std::string group = reply.request.group;
  ShareOrders orders;
  for (const auto& one : reply.partitions) {
    const metadata::TopicPtr topic = controller_.state(shard_).image->FindTopic(one.topic_id);
    const auto index = static_cast<size_t>(one.partition);
    orders.emplace_back(topic && index < topic->partitions.size() ? topic->partitions[index].group : GroupId(),
                        one.order);
  }
  const Duration patience = reply.request.patience;
  auto finish = [this, loaded = StillLoaded(), reply = std::move(reply),
                 done = std::move(done)](const std::vector<share::Report>& reports) mutable {
    if (!loaded()) return done(groups::Failed(reply, GroupError::kNotCoordinator));
    for (size_t i = 0; i < reports.size(); ++i) reply.partitions[i].report = reports[i];
    Step(0, groups::SharesReported{reply.request.group, reply.partitions});
    std::erase_if(reply.partitions, [](const auto& one) { return one.order.kind == share::Order::Kind::kDelete; });
    done(std::move(reply));
  };
  const bool reads_config =
      std::ranges::any_of(orders, [](const auto& one) { return one.second.starts() && one.second.start < Offset(0); });
  auto send = [this, loaded = StillLoaded(), group = std::move(group), orders = std::move(orders), patience,
               finish = std::move(finish)](const Status& current) mutable {
    if (current.ok() && loaded())
      return features_.send_orders(shard_, std::move(group), std::move(orders), patience, std::move(finish));
    finish(std::vector<share::Report>(orders.size(), {ErrorOf(current)}));
  };
  auto confirm = [this, loaded = StillLoaded(), send = std::move(send)](const Status& caught_up) mutable {
    caught_up.ok() && loaded() ? partition_->ConfirmRead(AnswerOn<Status>(executor_, std::move(send)))
                               : send(caught_up);
  };
  // share.auto.offset.reset may have been set through another node a moment ago.
  reads_config ? controller_.CatchUpWithMetadata(shard_, std::move(confirm)) : confirm({});
}

void GroupHost::WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done) {
  CHRONIK_CHECK_THREAD(executor_);
  if (const auto refusal = Refusal(true)) return done(MarkerError(*refusal));
  if (!appends_.empty()) {
    return appends_.Wait([this, self = shared_from_this(), marker, done = std::move(done)]() mutable {
      WriteMarker(marker, std::move(done));
    });
  }
  // A marker that is a duplicate or is refused does not concern the coordinator.
  const auto check = partition_->CheckMarker(marker);
  if (!check.ok() || check->verdict != records::SequenceVerdict::kAccept)
    return partition_->WriteMarker(marker, std::move(done));
  Admit(groups::EndTransaction{marker.producer_id, marker.producer_epoch, marker.coordinator_epoch, marker.commit},
        [done = std::move(done)](const groups::Response& response) mutable {
          const GroupError error = std::get<groups::EndTransactionReply>(response).error;
          done(error == GroupError::kNone ? std::nullopt : std::optional(MarkerError(error)));
        });
}

// Members outlive this object, so the leader epoch keeps ids distinct across restarts.
std::string GroupHost::MakeUuid() {
  const uint64_t epoch = partition_->term().value;
  uint64_t bits = Mix(seed_ ^ Mix(epoch));
  std::string text;
  for (int half = 0; half < 2; ++half) {
    bits = Mix(bits ^ ++uuids_);
    text += std::format("{:016x}", bits);
  }
  for (const size_t dash : {8u, 13u, 18u, 23u}) text.insert(dash, 1, '-');
  return text;
}

}  // namespace chronik::coordinator
