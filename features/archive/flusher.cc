// SPDX-License-Identifier: Apache-2.0
#include "features/archive/flusher.h"

#include <chrono>
#include <string>
#include <utility>

#include "features/archive/plan.h"
#include "kernel/archive/flush_time.h"
#include "kernel/base/log.h"
#include "kernel/coordinator/txn_host.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::undelete {
namespace {

constexpr std::chrono::milliseconds kStopPoll{20};
constexpr std::chrono::seconds kStopPatience{3};  // longer than an election, and than the first retries of an upload
constexpr std::chrono::seconds kFlushTimePatience{2};

}  // namespace

// CatchUp would write to the metadata, so that each call found a change that is not archived.
void Flusher::Flush(Callback<Result<std::vector<Unarchived>>> done) {
  if (!context_.serving()) return done(controller::ShuttingDown());
  if (controller_.archiver() == nullptr)
    return done(Error{ErrorCode::kInvalidArgument, "this broker has no plugins.snapshot_sink.plugin"});
  controller_.metadata().ConfirmCurrent([this, done = std::move(done)](const Status& current) mutable {
    if (!current.ok()) return done(current.error());
    const metadata::ImagePtr image = context_.state().image;
    const Status known =
        metadata::RequireVersion(image->cluster_version(), metadata::kFullBackupVersion, "flushing the archive");
    if (!known.ok()) return done(known.error());
    AskLeaders(
        [image, done = std::move(done)](const Reports& reports) mutable { done(FindUnarchived(*image, reports)); });
  });
}

// The time of a complete flush spares a restore from guessing why a marker is missing. It can do without.
void Flusher::AskLeaders(Callback<Reports> done) {
  const WallTime began = context_.shards.at(ShardId(0)).agreed_clock.Now(context_.executor);
  agent_.AskLeaders({Order::Kind::kFlush}, [this, began, done = std::move(done)](Reports reports) mutable {
    const metadata::MetadataImage& image = *context_.state().image;
    if (!context_.serving() || image.cluster_version() < archive::kFlushTimeVersion ||
        !image.FindTopic(coordinator::kTransactionsTopic) || !FindUnarchived(image, reports).empty())
      return done(std::move(reports));
    const auto waiting = std::make_shared<Callback<Reports>>(std::move(done));
    const auto go_on = [waiting, reports = std::make_shared<Reports>(std::move(reports))] {
      if (*waiting) std::exchange(*waiting, nullptr)(std::move(*reports));
    };
    context_.executor.Schedule(kFlushTimePatience, go_on);
    controller_.archiver()->client().Store(archive::FlushTimeKey(image.cluster_id()),
                                           Bytes::Copy(AsBytes(std::to_string(began.time_since_epoch().count()))),
                                           [go_on](const Status&) { go_on(); });
  });
}

void Flusher::Finish(broker::StopDuty::Step step, Duration timeout, Callback<Status> done) {
  if (!context_.serving() || !context_.archives() || controller_.archiver() == nullptr) return done({});
  const bool is_last = step == broker::StopDuty::Step::kAfterClients;
  const std::set<NodeId> alive = context_.AliveNodes();
  StopFlush flush(GroupsToArchive(*context_.state().image, context_.self(), is_last ? &alive : nullptr));
  if (flush.done()) return done({});
  const Instant now = context_.executor.Now();
  Poll(std::make_shared<Stopping>(
      Stopping{std::move(flush), now + timeout, is_last ? kStopPatience : Duration(0), now, std::move(done)}));
}

void Flusher::Poll(const std::shared_ptr<Stopping>& stopping) {
  if (!context_.serving()) return stopping->done(controller::ShuttingDown());
  AskLeaders([this, stopping](Reports leaders) {
    agent_.AskReplicas([this, stopping, leaders = std::move(leaders)](const Reports& local) {
      stopping->flush.Update(leaders, local);
      OnPolled(stopping);
    });
  });
}

void Flusher::OnPolled(const std::shared_ptr<Stopping>& stopping) {
  if (stopping->flush.done()) return stopping->done({});
  const Instant now = context_.executor.Now();
  if (!stopping->flush.stuck()) stopping->working_at = now;
  const bool gives_up = stopping->flush.stuck() && now - stopping->working_at >= stopping->patience;
  if (gives_up || now >= stopping->deadline) return stopping->done(stopping->flush.WhatIsLeft());
  context_.executor.Schedule(kStopPoll, [this, stopping] { Poll(stopping); });
}

}  // namespace chronik::undelete
