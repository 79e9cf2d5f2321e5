// SPDX-License-Identifier: Apache-2.0
#include "features/archive/service.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <functional>
#include <utility>

#include "features/archive/backup_search.h"
#include "features/archive/plan.h"
#include "kernel/base/log.h"
#include "kernel/metadata/deletion_attempt.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::undelete {
namespace {

// The producers are stopped meanwhile, so a deletion does not wait for the sink without end.
constexpr std::chrono::seconds kUploadPatienceMin{5};
constexpr std::chrono::milliseconds kUploadPoll{50};
constexpr std::chrono::seconds kRequestTimeout{10};

}  // namespace

Service::Service(broker::BrokerNode& node)
    : controller_(node.controller()),
      context_(controller_.context()),
      agent_(controller_, node.on(ShardId(0)), freezer_) {
  if (context_.settings.archive.keep_deleted == Duration(0)) return;
  controller_.topics().SetDeleter(
      [this](const TopicId& topic, Duration timeout, Callback<Result<metadata::Effect>> done) {
        WithCurrentImage([this, deletion = NewDeletion(topic, timeout, std::move(done))](
                             const Result<metadata::ImagePtr>& image) mutable {
          if (!image.ok()) return deletion.done(image.error());
          Delete(std::move(deletion));
        });
      });
}

Service::Deletion Service::NewDeletion(const TopicId& topic, Duration timeout,
                                       Callback<Result<metadata::Effect>> done) const {
  const Duration patience = std::max<Duration>(timeout * 2 / 3, kUploadPatienceMin);
  const Instant now = context_.executor.Now();
  return {topic, now + patience / 2, now + patience, timeout, std::move(done)};
}

void Service::DeleteAcceptingLoss(std::string name, std::string principal, Callback<Status> done) {
  WithCurrentImage([this, name = std::move(name), principal = std::move(principal),
                    done = std::move(done)](const Result<metadata::ImagePtr>& image) mutable {
    const auto topic = image.ok() ? FindDeletable(**image, context_.settings, name) : image.error();
    if (!topic.ok()) return done(topic.error());
    const Status allowed = context_.topic_rules.Check(**image, principal, topic->get(), std::nullopt);
    if (!allowed.ok()) return done(allowed);
    auto report = [done = std::move(done)](const Result<metadata::Effect>& effect) mutable { done(StatusOf(effect)); };
    if (context_.settings.archive.keep_deleted == Duration(0))
      return controller_.metadata().Propose(metadata::DeleteTopic{(*topic)->id}, kRequestTimeout, std::move(report));
    Deletion deletion = NewDeletion((*topic)->id, kRequestTimeout, std::move(report));
    deletion.accepts_loss = true;
    Delete(std::move(deletion));
  });
}

void Service::WithCurrentImage(Callback<Result<metadata::ImagePtr>> work) {
  context_.executor.Post([this, work = std::move(work)]() mutable {
    if (!context_.serving()) return work(controller::ShuttingDown());
    controller_.metadata().CatchUp([this, work = std::move(work)](const Status& current) mutable {
      if (!current.ok()) return work(current.error());
      work(context_.state().image);
    });
  });
}

// A deletion that would be refused must not hold up producers. An unfinished restore has nothing that its source lacks.
void Service::Delete(Deletion deletion) {
  if (!context_.serving()) return deletion.done(controller::ShuttingDown());
  const metadata::ImagePtr image = context_.state().image;
  const metadata::TopicPtr topic = image->FindTopic(deletion.topic);
  if (!topic) return deletion.done(Error{ErrorCode::kUnknownTopicId, "no topic has id " + deletion.topic.ToString()});
  if (const Status allowed = metadata::CheckUnprotected(*topic); !allowed.ok())
    return deletion.done(Error{ErrorCode::kPolicyViolation, allowed.error().message});
  if (metadata::TopicLinkOf(topic->configs).restores())
    return controller_.metadata().Propose(metadata::DeleteTopic{topic->id}, deletion.timeout, std::move(deletion.done));
  const uint64_t attempt = deletion.attempt.value_or(metadata::CurrentDeletionAttempt(*topic));
  if (const Status open = metadata::CheckNotAbandoned(*topic, attempt); !open.ok())
    return StartOver(std::move(deletion), open.error());
  deletion.attempt = attempt;
  agent_.AskLeaders({.kind = Order::Kind::kFreezeAndArchive, .topic = topic->id, .attempt = attempt},
                    [this, topic, deletion = std::move(deletion)](const Reports& reports) mutable {
                      OnArchived(std::move(deletion), topic, reports);
                    });
}

void Service::Retry(Deletion deletion) {
  context_.executor.Schedule(kUploadPoll,
                             [this, deletion = std::move(deletion)]() mutable { Delete(std::move(deletion)); });
}

// With little time left, a partition that is only not frozen yet would pass for one that is down.
void Service::StartOver(Deletion deletion, const Error& cause) {
  if (context_.executor.Now() >= deletion.aborts_at) return deletion.done(cause);
  deletion.attempt.reset();
  Retry(std::move(deletion));
}

void Service::OnArchived(Deletion deletion, const metadata::TopicPtr& topic, const Reports& reports) {
  if (!context_.serving()) return deletion.done(controller::ShuttingDown());
  const auto is_complete = [&reports](const metadata::Partition& partition) {
    return reports.Of(partition.group).archived.complete;
  };
  const Instant now = context_.executor.Now();
  if (!std::ranges::all_of(topic->partitions, is_complete) && now < deletion.deadline) {
    const Order abort{Order::Kind::kAbortTransactions, topic->id, {}, {}, TransactionsToAbort(*topic, reports)};
    if (now >= deletion.aborts_at && !abort.producers.empty()) agent_.AskLeaders(abort, [](const auto&) {});
    return Retry(std::move(deletion));
  }
  if (const Status archived = CheckArchived(*topic, reports); !archived.ok() && !deletion.accepts_loss)
    return deletion.done(archived.error());
  agent_.AskCoordinators({Order::Kind::kListOffsets, topic->id}, [this, topic, reports, deletion = std::move(deletion)](
                                                                     const Result<GroupOffsets>& offsets) mutable {
    NoteOffsets(std::move(deletion), topic, reports, offsets);
  });
}

void Service::NoteOffsets(Deletion deletion, const metadata::TopicPtr& topic, const Reports& reports,
                          const Result<GroupOffsets>& offsets) {
  if (!context_.serving()) return deletion.done(controller::ShuttingDown());
  if (!offsets.ok() && context_.executor.Now() < deletion.deadline) return Retry(std::move(deletion));
  const Result<metadata::ConfigMap> configs = offsets.ok() ? ConfigsOf(*offsets) : offsets.error();
  if (!configs.ok())
    CHRONIK_LOG(kWarn) << "topic '" << topic->name << "' is kept without its groups: " << configs.error().message;
  const metadata::SetTopicConfigs notes = NotesFor(*topic, reports, configs.ok() ? *configs : metadata::ConfigMap());
  if (notes.set.empty() && notes.remove.empty()) return DeleteAndKeep(std::move(deletion), *topic, reports);
  const Duration timeout = deletion.timeout;
  controller_.metadata().Propose(
      notes, timeout,
      [this, topic, reports, deletion = std::move(deletion)](const Result<metadata::Effect>& noted) mutable {
        if (!noted.ok()) return deletion.done(noted);
        DeleteAndKeep(std::move(deletion), *topic, reports);
      });
}

void Service::DeleteAndKeep(Deletion deletion, const metadata::Topic& topic, const Reports& reports) {
  const WallTime now = context_.executor.WallNow();
  metadata::DeleteAndKeepTopic command{
      topic.id,
      now,
      now + std::chrono::ceil<WallTime::duration>(context_.settings.archive.keep_deleted),
      {},
      deletion.attempt.value_or(0)};
  std::string problem;
  for (const metadata::Partition& partition : topic.partitions) {
    const Report report = reports.Of(partition.group);
    if (!report.archived.complete) problem = std::format("partition {}: {}", command.archived.size(), report.problem);
    command.archived.push_back(report.archived);
  }
  if (!problem.empty())
    CHRONIK_LOG(kWarn) << "topic '" << topic.name << "' is deleted with an incomplete archive: " << problem;
  const Duration timeout = deletion.timeout;
  controller_.metadata().Propose(
      command, timeout, [this, command, deletion = std::move(deletion)](Result<metadata::Effect> effect) mutable {
        const metadata::TopicPtr left = context_.serving() ? context_.state().image->FindTopic(command.id) : nullptr;
        const Status possible = left ? metadata::CheckDeletionAttempt(*left, command) : Status();
        possible.ok() ? deletion.done(std::move(effect)) : StartOver(std::move(deletion), possible.error());
      });
}

void Service::DescribeEnds(Callback<Result<ClusterEnds>> done) {
  if (!context_.serving()) return done(controller::ShuttingDown());
  agent_.AskLeaders({Order::Kind::kReport},
                    [image = context_.state().image, done = std::move(done)](Reports reports) mutable {
                      done(ClusterEnds{image, std::move(reports)});
                    });
}

void Service::Describe(Callback<Result<Overview>> done) {
  WithCurrentImage([this, done = std::move(done)](const Result<metadata::ImagePtr>& image) mutable {
    if (!image.ok()) return done(image.error());
    supervisor_.Survey(false, [image = *image, done = std::move(done)](std::vector<RestoreProgress> restores) mutable {
      done(Overview{image, std::move(restores)});
    });
  });
}

void Service::Restore(RestoreRequest request, Callback<Result<metadata::KeptTopicPtr>> done) {
  WithCurrentImage([this, request = std::move(request),
                    done = std::move(done)](const Result<metadata::ImagePtr>& image) mutable {
    const auto kept = image.ok() ? FindSource(**image, request) : image.error();
    if (!kept.ok()) return done(kept);
    if (request.deleted_records && context_.settings.archive.keep_deleted == Duration(0))
      return done(Error{ErrorCode::kInvalidArgument, "no deleted records are kept, because archive.keep_deleted is 0"});
    const auto planned = PlanRestore(**image, context_.settings, **kept, request);
    if (!planned.ok()) return done(planned.error());
    const model::NewTopic& topic = *planned;
    if (metadata::IsInternalTopic(topic.name))
      return done(Error{ErrorCode::kInvalidTopicName, "'" + topic.name + "' is an internal topic"});
    if (const metadata::TopicPtr existing = (*image)->FindTopic(topic.name)) {
      const metadata::KeptTopicPtr source = metadata::RestoreSourceOf(**image, existing->configs);
      if (source && source->id == (*kept)->id) return done(kept);
      return done(
          Error{ErrorCode::kTopicExists, "topic '" + topic.name + "' exists; restore under another name (--as)"});
    }
    // Without deleted records, the restore of a topic that exists would only copy it.
    if (!(*image)->FindTopic((*kept)->id) || controller_.archiver() == nullptr)
      return BeginRestore(topic, *kept, std::move(done));
    const WallTime expired_until = context_.shards.at(ShardId(0)).agreed_clock.Now(context_.executor) -
                                   std::chrono::ceil<WallTime::duration>(context_.settings.archive.keep_deleted);
    FindDeletedRecords(controller_.archiver()->client(), (*image)->cluster_id(), **kept, expired_until,
                       [this, topic, kept, done = std::move(done)](const Status& found) mutable {
                         found.ok() ? BeginRestore(topic, *kept, std::move(done)) : done(found.error());
                       });
  });
}

void Service::BeginRestore(const model::NewTopic& topic, const metadata::KeptTopicPtr& source,
                           Callback<Result<metadata::KeptTopicPtr>> done) {
  if (!context_.serving()) return done(controller::ShuttingDown());
  controller_.topics().CreateTopics({topic}, false, kRequestTimeout,
                                    [source, done = std::move(done)](const auto& outcomes) mutable {
                                      // It has begun even if its leaders are late.
                                      const model::CreateTopicOutcome& created = outcomes.front();
                                      if (created.error && created.id.IsZero()) return done(*created.error);
                                      done(source);
                                    });
}

void Service::Purge(Selection topic, Callback<Result<metadata::KeptTopicPtr>> done) {
  WithCurrentImage(
      [this, topic = std::move(topic), done = std::move(done)](const Result<metadata::ImagePtr>& image) mutable {
        const auto kept = image.ok() ? FindKept(**image, topic) : image.error();
        if (!kept.ok()) return done(kept);
        controller_.metadata().Propose(metadata::PurgeTopic{(*kept)->id}, kRequestTimeout,
                                       [kept, done = std::move(done)](const Result<metadata::Effect>& effect) mutable {
                                         if (!effect.ok()) return done(effect.error());
                                         done(kept);
                                       });
      });
}

}  // namespace chronik::undelete
