// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/group_host.h"

#include <algorithm>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/records/batch.h"
#include "kernel/records/builder.h"

namespace chronik::coordinator {
namespace {

using groups::GroupError;

constexpr std::chrono::seconds kConfirmAgainAfter{10};

// The code units of UTF-16, as Java's strings have them; what is no UTF-8 counts as its bytes.
uint32_t HashCode(const std::string& text) {
  uint32_t hash = 0;
  for (size_t i = 0; i < text.size();) {
    const auto first = static_cast<uint8_t>(text[i]);
    const size_t length = first < 0xC0 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    uint32_t point = length == 1 ? first : first & (0x7Fu >> length);
    for (size_t k = 1; k < length && i + k < text.size(); ++k)
      point = point << 6 | (static_cast<uint8_t>(text[i + k]) & 0x3Fu);
    i += length;
    if (point < 0x10000) {
      hash = hash * 31 + point;
    } else {
      hash = hash * 31 + (0xD800u + ((point - 0x10000) >> 10));
      hash = hash * 31 + (0xDC00u + ((point - 0x10000) & 0x3FFu));
    }
  }
  return hash;
}

// Vigna's splitmix64: a bijection whose values look random.
uint64_t Mix(uint64_t x) {
  x += 0x9E3779B97F4A7C15u;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9u;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBu;
  return x ^ (x >> 31);
}

std::optional<groups::Topics::Topic> ToTopic(const metadata::TopicPtr& topic) {
  if (!topic) return std::nullopt;
  return groups::Topics::Topic{topic->id, topic->name, static_cast<int32_t>(topic->partitions.size())};
}

// Also what has others write. While nothing can be appended these are refused: a coordinator whose append fails begins
// again, and all of its groups wait. Heartbeats of consumer groups it tells apart itself (TakesRecords).
bool Writes(const groups::Request& request) {
  if (const auto* const sync = std::get_if<groups::SyncGroup>(&request)) return !sync->assignments.empty();
  return std::holds_alternative<groups::JoinGroup>(request) || std::holds_alternative<groups::LeaveGroup>(request) ||
         std::holds_alternative<groups::OffsetCommit>(request) ||
         std::holds_alternative<groups::TxnOffsetCommit>(request) ||
         std::holds_alternative<groups::OffsetDelete>(request) || std::holds_alternative<groups::DeleteGroups>(request);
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

}  // namespace

PartitionId OffsetsPartition(const std::string& group, size_t count) {
  const auto hash = static_cast<int32_t>(HashCode(group));
  const int32_t positive = hash == INT32_MIN ? 0 : std::abs(hash);
  return PartitionId(positive % static_cast<int32_t>(count));
}

std::optional<groups::Topics::Topic> ImageTopics::Find(const std::string& name) const {
  return ToTopic(image_->FindTopic(name));
}

std::optional<groups::Topics::Topic> ImageTopics::Find(const TopicId& id) const {
  return ToTopic(image_->FindTopic(id));
}

std::vector<std::string> ImageTopics::Names() const {
  std::vector<std::string> names;
  image_->ForEachTopic([&names](const metadata::TopicPtr& topic) {
    if (!metadata::IsInternalTopic(topic->name)) names.push_back(topic->name);
  });
  return names;
}

int64_t ImageTopics::Version() const { return static_cast<int64_t>(image_->version()); }

GroupHost::GroupHost(Executor& executor, const metadata::ImagePtr& image, partition::Partition& partition,
                     groups::Options options, uint64_t seed, ConfirmMetadata confirm_metadata)
    : executor_(executor),
      topics_(image),
      partition_(&partition),
      options_(std::move(options)),
      seed_(seed),
      confirm_metadata_(std::move(confirm_metadata)),
      deferred_(executor, partition) {}

// ---- which life it has ----

void GroupHost::OnReady() {
  if (partition_ != nullptr && (state_ == State::kIdle || state_ == State::kUnreadable)) Load(false);
}

void GroupHost::OnLeadershipLost() { Fail(GroupError::kNotCoordinator, State::kIdle); }

void GroupHost::Stop() {
  Fail(GroupError::kNotCoordinator, State::kIdle);
  partition_ = nullptr;
}

// What is too large for the partition is refused by the coordinator: once it has decided, an append must not fail.
groups::Options GroupHost::OptionsHere() const {
  constexpr size_t kHeaderBytes = 1024;  // of a batch and of its records, at most
  groups::Options options = options_;
  const auto batch = static_cast<size_t>(partition_->settings().max_message_bytes);
  options.max_append_bytes = std::min(options.max_append_bytes, batch - std::min(batch, kHeaderBytes));
  options.max_group_bytes = std::min(options.max_group_bytes, options.max_append_bytes);
  return options;
}

void GroupHost::Load(bool again) {
  state_ = State::kLoading;
  ++life_;
  committed_ = 0;
  coordinator_ = std::make_unique<groups::Coordinator>(OptionsHere(), topics_, [this] { return MakeUuid(); });
  groups::Coordinator* const coordinator = coordinator_.get();
  CoordinatorReplay replay;
  replay.on_record = [coordinator](const records::BatchView& batch, const records::RecordView& record) {
    return batch.is_transactional() ? coordinator->ReplayTransactional(batch.producer_id(), *record.key, record.value)
                                    : coordinator->Replay(*record.key, record.value);
  };
  replay.on_marker = [coordinator](const records::BatchView& batch, const records::EndMarker& marker) {
    coordinator->ReplayMarker(batch.producer_id(), marker.commit);
  };
  loading_ = std::make_shared<CoordinatorLog>(executor_, *partition_, std::move(replay),
                                              [self = weak_from_this()](const Status& loaded) {
                                                if (const auto host = self.lock()) host->OnLoaded(loaded);
                                              });
  loading_->Start(again);
}

void GroupHost::OnLoaded(const Status& loaded) {
  loading_.reset();
  if (!loaded.ok()) {
    CHRONIK_LOG(kError) << kOffsetsTopic << '-' << partition_->ref().partition.value
                        << " cannot be read, its groups are not served: " << loaded.error();
    return Fail(GroupError::kCoordinatorNotAvailable, State::kUnreadable);
  }
  state_ = State::kServing;
  coordinator_->Start(Now());
  renewal_.Start(partition_->replica().log_bytes());
  SetTimer();
  if (coordinator_->HasOrphans()) DropOrphans();
}

// Offsets of topics that this node does not know: they were deleted while no coordinator was there to hear of it, or
// this node's metadata is behind that of the coordinator before.
void GroupHost::DropOrphans() {
  auto on_confirmed = [self = shared_from_this(), life = life_](const Status& confirmed) {
    if (life != self->life_) return;
    if (confirmed.ok()) return self->deferred_.Run([&host = *self] { host.Step(0, groups::DropOrphans{}); });
    self->executor_.Schedule(kConfirmAgainAfter, [self, life] {
      if (life == self->life_) self->DropOrphans();
    });
  };
  // To confirm them is a write as well, for which a full disk has only so much room.
  deferred_.Run([this, on_confirmed = std::move(on_confirmed)] { confirm_metadata_(on_confirmed); });
}

// ---- requests ----

void GroupHost::Ask(const groups::Request& request, Callback<groups::Response> done) {
  switch (state_) {
    case State::kIdle: return done(groups::Refused(request, GroupError::kNotCoordinator));
    case State::kLoading: return done(groups::Refused(request, GroupError::kCoordinatorLoadInProgress));
    case State::kUnreadable: return done(groups::Refused(request, GroupError::kCoordinatorNotAvailable));
    case State::kServing: break;
  }
  if (Writes(request) && partition_->replica().writes_refused())
    return done(groups::Refused(request, GroupError::kCoordinatorNotAvailable));
  if (!appends_.empty()) {
    return appends_.Wait([self = shared_from_this(), request, done = std::move(done)]() mutable {
      self->Ask(request, std::move(done));
    });
  }
  if (const auto* commit = std::get_if<groups::TxnOffsetCommit>(&request)) return Verify(*commit, std::move(done));
  Admit(request, std::move(done));
}

// While it loads, what is to go is found once it is done: DropOrphans.
void GroupHost::TopicDeleted(const std::string& name, const TopicId& id) {
  if (state_ == State::kServing) deferred_.Run([this, deleted = groups::TopicDeleted{name, id}] { Step(0, deleted); });
}

void GroupHost::Step(uint64_t token, const groups::Request& request) {
  groups::Output output;
  coordinator_->TakesRecords(!partition_->replica().writes_refused());
  coordinator_->Step(token, request, Now(), &output);
  CarryOut(std::move(output));
}

void GroupHost::CarryOut(groups::Output output) {
  // Held first: an append that fails at once answers them, too.
  for (groups::Reply& reply : output.replies) {
    const uint64_t after = reply.after;
    held_.emplace(after, std::move(reply));
  }
  const uint64_t life = life_;
  for (const groups::Append& append : output.appends) {
    Append(append);
    if (life != life_) return;  // it failed
  }
  Release();
  SetTimer();
}

void GroupHost::Append(const groups::Append& append) {
  auto done = [self = shared_from_this(), life = life_, sequence = append.sequence](const std::optional<Error>& error) {
    if (life == self->life_) self->OnAppended(sequence, error);
  };
  if (append.marker) {
    constexpr size_t kMarkerBytes = 78;
    renewal_.Appended(kMarkerBytes);
    const model::TransactionMarker marker{partition_->ref(), *append.producer, append.producer_epoch,
                                          append.marker->coordinator_epoch, append.marker->commit};
    return appends_.Append(append.sequence, kMarkerBytes,
                           [this, marker, done = std::move(done)] { partition_->WriteMarker(marker, done); });
  }
  Bytes batch = ToBatch(append, executor_.WallNow());
  const size_t bytes = batch.size();
  renewal_.Appended(bytes);
  appends_.Append(
      append.sequence, bytes,
      [this, batch = std::move(batch), in_transaction = append.producer.has_value(), done = std::move(done)]() mutable {
        auto answer = [done = std::move(done)](const model::ProduceOutcome& outcome) { done(outcome.error); };
        if (in_transaction) return partition_->AppendForProducer(std::move(batch), std::move(answer));
        partition_->Produce(std::move(batch), model::Acks::kAll, true, {}, std::move(answer));
      });
}

// ---- transactions ----

namespace {

// What a client of TxnOffsetCommit is told; as with Kafka, what passes makes it try again here.
GroupError ToGroupError(ErrorCode code) {
  switch (code) {
    case ErrorCode::kProducerFenced:
    case ErrorCode::kInvalidProducerEpoch: return GroupError::kInvalidProducerEpoch;
    case ErrorCode::kInvalidProducerIdMapping: return GroupError::kInvalidProducerIdMapping;
    case ErrorCode::kTransactionAbortable: return GroupError::kTransactionAbortable;
    case ErrorCode::kInvalidTransaction: return GroupError::kInvalidTransactionState;
    case ErrorCode::kNotLeader: return GroupError::kNotCoordinator;  // of the groups, that is
    default: return GroupError::kCoordinatorLoadInProgress;
  }
}

ErrorCode FromGroupError(GroupError error) {
  switch (error) {
    case GroupError::kNotCoordinator: return ErrorCode::kNotLeader;
    case GroupError::kCoordinatorLoadInProgress: return ErrorCode::kCoordinatorLoadInProgress;
    default: return ErrorCode::kCoordinatorNotAvailable;
  }
}

}  // namespace

// The coordinator of transactions is asked first, unless the producer has an offset in this transaction here already.
void GroupHost::Verify(const groups::TxnOffsetCommit& request, Callback<groups::Response> done) {
  const model::ProduceTransaction transaction{request.transactional_id, request.add_partition, request.add_partition};
  partition_->VerifyTransaction(
      request.producer_id, request.producer_epoch, transaction,
      [self = shared_from_this(), life = life_, request, done = std::move(done)](const Status& status) mutable {
        if (life != self->life_ || self->state_ != State::kServing)
          return done(groups::Refused(request, GroupError::kNotCoordinator));
        if (!status.ok()) {
          const bool unknown_there = status.error().code == ErrorCode::kTransactionAbortable && !request.add_partition;
          return done(groups::Refused(
              request, unknown_there ? GroupError::kInvalidTransactionState : ToGroupError(status.error().code)));
        }
        // A marker that waits ends what was verified.
        if (!self->appends_.empty()) return self->Ask(request, std::move(done));
        self->Admit(request, std::move(done));
      });
}

void GroupHost::Admit(const groups::Request& request, Callback<groups::Response> done) {
  const uint64_t token = ++last_token_;
  asked_.emplace(token, std::move(done));
  Step(token, request);
}

void GroupHost::WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done) {
  if (state_ != State::kServing || partition_->replica().writes_refused()) {
    const ErrorCode code = state_ == State::kIdle      ? ErrorCode::kNotLeader
                           : state_ == State::kLoading ? ErrorCode::kCoordinatorLoadInProgress
                                                       : ErrorCode::kCoordinatorNotAvailable;
    return done(Error{code, "the coordinator of this partition's groups is not ready"});
  }
  if (!appends_.empty()) {
    return appends_.Wait([self = shared_from_this(), marker, done = std::move(done)]() mutable {
      self->WriteMarker(marker, std::move(done));
    });
  }
  // What needs no marker, or must not have one, the coordinator of groups need not hear of.
  const auto check = partition_->CheckMarker(marker);
  if (!check.ok() || check->verdict != records::SequenceVerdict::kAccept)
    return partition_->WriteMarker(marker, std::move(done));
  Admit(groups::EndTransaction{marker.producer_id, marker.producer_epoch, marker.coordinator_epoch, marker.commit},
        [done = std::move(done)](const groups::Response& response) mutable {
          const GroupError error = std::get<groups::EndTransactionReply>(response).error;
          if (error == GroupError::kNone) return done(std::nullopt);
          done(Error{FromGroupError(error), "the coordinator of this partition's groups gave up"});
        });
}

void GroupHost::RenewLog() {
  if (state_ != State::kServing || !renewal_.IsDue(committed_)) return;
  groups::Output output;
  const bool begins = renewal_.BeginPortion(partition_->replica().log_end_offset());
  coordinator_->Step(0, groups::Renew{begins}, Now(), &output);
  renewal_.EndPortion(output.appends.empty() ? committed_ : output.appends.back().sequence, output.renewed);
  CarryOut(std::move(output));
}

void GroupHost::OnAppended(uint64_t sequence, const std::optional<Error>& error) {
  if (!error) {
    const uint64_t life = life_;
    committed_ = std::max(committed_, sequence);
    Release();
    if (life == life_) appends_.OnCommitted(committed_);
    if (life != life_) return;
    renewal_.OnCommitted(committed_, *partition_);
    return RenewLog();
  }
  const bool leads = partition_->replica().is_ready();
  CHRONIK_LOG(kWarn) << kOffsetsTopic << '-' << partition_->ref().partition.value
                     << ": an append failed, the coordinator begins again: " << *error;
  Fail(leads ? GroupError::kCoordinatorNotAvailable : GroupError::kNotCoordinator, State::kIdle);
  if (leads) Load(true);
}

void GroupHost::Release() {
  while (!held_.empty() && held_.begin()->first <= committed_) {
    groups::Reply reply = std::move(held_.begin()->second);
    held_.erase(held_.begin());
    Answer(reply.token, std::move(reply.response));
  }
}

void GroupHost::Answer(uint64_t token, groups::Response response) {
  const auto found = asked_.find(token);
  if (found == asked_.end()) return;
  Callback<groups::Response> done = std::move(found->second);
  asked_.erase(found);
  done(std::move(response));
}

void GroupHost::Fail(GroupError error, State next) {
  ++life_;
  state_ = next;
  CancelTimer();
  if (loading_) loading_->Cancel();
  loading_.reset();
  groups::Output inside;
  if (coordinator_) coordinator_->Abandon(error, &inside);
  coordinator_.reset();
  for (auto& [after, reply] : std::exchange(held_, {})) Answer(reply.token, groups::Failed(reply.response, error));
  for (groups::Reply& reply : inside.replies) Answer(reply.token, std::move(reply.response));
  CHRONIK_CHECK(asked_.empty()) << "a group request has no answer";
  deferred_.Clear();
  appends_.Clear();
}

// ---- time ----

void GroupHost::SetTimer() {
  if (state_ != State::kServing) return;
  const std::optional<Instant> due = coordinator_->next_deadline();
  if (timer_ != 0 && due == timer_due_) return;
  CancelTimer();
  timer_due_ = due;
  if (!due) return;
  const Duration delay = std::max(Duration(0), *due - executor_.Now());
  timer_ = executor_.Schedule(delay, [self = shared_from_this(), life = life_] {
    if (life != self->life_) return;
    self->deferred_.Run([&host = *self] {
      host.timer_ = 0;
      host.Step(0, groups::Tick{});
    });
  });
}

void GroupHost::CancelTimer() {
  if (timer_ != 0) executor_.Cancel(std::exchange(timer_, 0));
  timer_due_.reset();
}

// Members outlive this object: what it hands out after a restart must differ, hence the leader epoch.
std::string GroupHost::MakeUuid() {
  constexpr const char* kDigits = "0123456789abcdef";
  const uint64_t epoch = partition_->replica().soft_state().term.value;
  uint64_t bits = Mix(seed_ ^ Mix(epoch));
  std::string text;
  for (int half = 0; half < 2; ++half) {
    bits = Mix(bits ^ ++uuids_);
    for (int shift = 60; shift >= 0; shift -= 4) text += kDigits[bits >> shift & 0xF];
  }
  for (const size_t dash : {8u, 13u, 18u, 23u}) text.insert(dash, 1, '-');
  return text;
}

}  // namespace chronik::coordinator
