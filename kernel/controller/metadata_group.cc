// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/metadata_group.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/base/activity.h"
#include "kernel/metadata/snapshot.h"

namespace chronik::controller {
namespace {

constexpr size_t kRecentMax = 1024;
constexpr uint32_t kTicksBetweenAligns = 10;
constexpr uint32_t kIdsSkipped = 1'000'000'000;  // more than can have been given out unheard

}  // namespace

MetadataGroup::MetadataGroup(Executor& executor, log::LogStore& store, log::TailCache& cache, MetadataEvents& events,
                             replica::Options options, log::OpenedGroup opened, CutOffAfter cut_off,
                             metadata::ClusterVersion highest_version)
    : events_(events),
      ticks_(*options.ticks),
      cut_off_(cut_off),
      highest_version_(highest_version),
      replica_(executor, store, cache, *this, std::move(options), std::move(opened)),
      secret_eraser_(executor, replica_, image_) {}

Status MetadataGroup::Start() {
  CHRONIK_RETURN_IF_ERROR(replica_.Start());
  secret_eraser_.Start();
  return {};
}

void MetadataGroup::OnTicked() {
  if (ticks_.now() - aligned_ >= kTicksBetweenAligns) AlignMembers();
}

// Alone although others shall vote. So is one that is about to get others, where it does no harm.
bool MetadataGroup::WasRecovered() const {
  const NodeId self = replica_.soft_state().leader.node();
  return replica_.Alone() && std::ranges::any_of(image_->metadata_voters(), [self](NodeId n) { return n != self; });
}

// Nobody else can propose anything before this. A group of one that was recovered gets no ticks: so it aligns here.
void MetadataGroup::OnReady() {
  if (WasRecovered()) static_cast<void>(Propose(metadata::EncodeCommand(metadata::SkipIds{kIdsSkipped})));
  events_.OnMetadataReady();
  AlignMembers();
}

void MetadataGroup::AlignMembers() {
  aligned_ = ticks_.now();
  if (!replica_.is_ready()) return;
  const std::vector<NodeId>& names = image_->metadata_voters();
  std::vector<ReplicaId> voters;
  std::vector<ReplicaId> learners;
  for (const NodeId node : names) voters.push_back(image_->ReplicaOf(node));
  for (const metadata::Broker& broker : image_->Brokers()) {
    if (!broker.given_up && !std::binary_search(names.begin(), names.end(), broker.id))
      learners.push_back(broker.replica());
  }
  // A founder that loses its vote before it has registered needs the log to do so.
  for (const ReplicaId member : raft::Members(replica_.raft()->configuration())) {
    const NodeId node = member.node();
    if (image_->stretched() && image_->FindBroker(node) == nullptr && !image_->RetiredGeneration(node) &&
        !std::ranges::binary_search(names, node))
      learners.push_back(member);
  }
  std::sort(voters.begin(), voters.end());
  std::sort(learners.begin(), learners.end());
  // More can only be in by chance (AnswerJoin). They must not stand in the way of a change of voters.
  if (learners.size() > raft::kMaxMembers) learners.resize(raft::kMaxMembers);
  replica_.AlignConfiguration(voters, learners);
}

bool MetadataGroup::NeedsVoter(NodeId node) const {
  if (!replica_.is_ready()) return true;
  const raft::RaftGroup& raft = *replica_.raft();
  const raft::Configuration& now = raft.configuration();
  if (now.phase != raft::ConfigurationPhase::kStable || raft.configurations().newest_index() > raft.commit_index())
    return true;
  return std::any_of(now.voters.begin(), now.voters.end(), [node](ReplicaId voter) { return voter.node() == node; });
}

namespace {

// Topics may be large, and only who adds partitions wants to know more than that it was done.
metadata::Effect ForWhoAsksLate(const metadata::Effect& effect) {
  if (std::holds_alternative<metadata::PartitionsReassigned>(effect)) return metadata::PartitionsReassigned{};
  if (std::holds_alternative<metadata::TopicConfigsChanged>(effect)) return metadata::TopicConfigsChanged{};
  if (std::holds_alternative<metadata::TopicDeleted>(effect)) return metadata::TopicDeleted{};
  return effect;
}

}  // namespace

// A node asks every peer to let it join. A delayed request must not register it again after it was decommissioned.
Status MetadataGroup::CheckJoin(ByteView command) const {
  if (retired_incarnations_.empty()) return {};
  const auto decoded = metadata::DecodeCommand(command);
  const auto* const join = decoded.ok() ? std::get_if<metadata::RegisterBroker>(&*decoded) : nullptr;
  if (join == nullptr || join->generation) return {};
  const auto retired = retired_incarnations_.find(join->node);
  if (retired == retired_incarnations_.end() || retired->second != join->incarnation) return {};
  return Error{ErrorCode::kReplacedBroker,
               "node " + std::to_string(join->node.value) +
                   " was decommissioned; move its data directory aside to join as a new one"};
}

Result<raft::EntryId> MetadataGroup::Propose(Bytes command) {
  CHRONIK_RETURN_IF_ERROR(CheckJoin(command));
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kCommand;
  proposal.body = std::move(command);
  auto id = std::make_shared<raft::EntryId>();  // known once Propose returned; the waiter runs later
  const auto proposed = replica_.Propose(std::move(proposal), replica::WaitFor::kCommitted, [this, id](Status status) {
    // What was applied was answered then. What is left was not committed, as far as this node can tell.
    if (status.ok()) return;
    if (auto left = awaited_.extract(*id)) left.mapped()(status.error());
  });
  if (proposed.ok()) return *id = {proposed->first, proposed->term};
  if (proposed.error().code != ErrorCode::kNotLeader) return proposed.error();
  return Error{ErrorCode::kNotController, "the metadata group has no leader here"};
}

void MetadataGroup::Await(raft::EntryId id, Callback<Result<metadata::Effect>> done) {
  if (id.index > replica_.applied().index) {
    awaited_.emplace(id, std::move(done));
    return;
  }
  for (const auto& [applied, effect] : recent_) {
    if (applied == id) return done(effect);
    if (applied.index == id.index) return done(Error{ErrorCode::kNotController, "another leader's entry replaced it"});
  }
  done(Error{ErrorCode::kTimedOut, "applied too long ago; the outcome is unknown"});
}

void MetadataGroup::Close(Task done) {
  for (auto& [id, waiter] : std::exchange(awaited_, {}))
    waiter(Error{ErrorCode::kShuttingDown, "the broker is shutting down; the outcome is unknown"});
  secret_eraser_.Stop();
  replica_.Close(std::move(done));
}

Status MetadataGroup::RestoreCheckpoint(ByteView checkpoint) {
  auto image = metadata::DecodeImage(checkpoint);
  if (!image.ok()) return image.error();
  CHRONIK_RETURN_IF_ERROR(metadata::CheckSupported((*image)->cluster_version(), highest_version_));
  image_ = *std::move(image);
  events_.OnImage(image_, nullptr);
  bytes_since_cut_ = replica_.log_bytes();  // at least: what follows the checkpoint is counted once more
  return {};
}

// What it holds was applied elsewhere: who waits for it would wait for ever.
void MetadataGroup::OnSnapshotInstalled(uint64_t, Duration) {
  ++snapshots_installed_;
  while (!awaited_.empty() && awaited_.begin()->first.index <= replica_.applied().index) {
    auto awaited = awaited_.extract(awaited_.begin());
    awaited.mapped()(Error{ErrorCode::kTimedOut, "it came within a snapshot; the outcome is unknown"});
  }
}

Bytes MetadataGroup::EncodeCheckpoint() const { return metadata::EncodeImage(*image_); }

void MetadataGroup::Apply(const log::Entry& entry) {
  NameActivity("metadata_change");
  if (entry.meta.kind != raft::EntryKind::kCommand) {
    return Answer(entry, Error{ErrorCode::kInternal, "the entry holds no command"});
  }
  const auto command = metadata::DecodeCommand(entry.body);
  if (!command.ok()) return StopApplying(command.error());
  const metadata::ImagePtr before = image_;
  auto applied = metadata::Apply(*image_, *command);
  if (applied.ok()) {
    const Status supported = metadata::CheckSupported(applied->image->cluster_version(), highest_version_);
    if (!supported.ok()) return StopApplying(supported.error());
    const auto* const retire = std::get_if<metadata::RetireBroker>(&*command);
    if (const metadata::Broker* const broker = retire != nullptr ? image_->FindBroker(retire->node) : nullptr)
      retired_incarnations_[broker->id] = broker->incarnation;
    image_ = applied->image;
    events_.OnImage(image_, &applied->effect);
  }
  Answer(entry, applied.ok() ? Result<metadata::Effect>(std::move(applied->effect)) : applied.error());
  secret_eraser_.OnApplied(entry.meta.index, *command, *before);
  CutOff(entry);
}

void MetadataGroup::StopApplying(const Error& why) {
  replica_.FailForGood(why);
  events_.OnMetadataFatal(why);
}

void MetadataGroup::CutOff(const log::Entry& applied) {
  bytes_since_cut_ += applied.meta.bytes;
  const uint64_t entries = applied.meta.index - replica_.first_index();
  if (bytes_since_cut_ < cut_off_.bytes || entries < cut_off_.entries || replica_.truncating()) return;
  replica_.TruncatePrefix(applied.meta.index - cut_off_.entries / 2, [this](const Status& status) {
    if (status.ok()) bytes_since_cut_ = 0;  // else at the next entry
  });
}

// Who waits for an entry that now has no place any more hears that, too.
void MetadataGroup::Answer(const log::Entry& entry, const Result<metadata::Effect>& effect) {
  recent_.emplace_back(entry.meta.id(), effect.ok() ? Result(ForWhoAsksLate(*effect)) : effect);
  if (recent_.size() > kRecentMax) recent_.pop_front();
  while (!awaited_.empty() && awaited_.begin()->first.index <= entry.meta.index) {
    auto awaited = awaited_.extract(awaited_.begin());
    if (awaited.key() == entry.meta.id()) {
      awaited.mapped()(effect);
    } else {
      awaited.mapped()(Error{ErrorCode::kNotController, "another leader's entry replaced it"});
    }
  }
}

}  // namespace chronik::controller
