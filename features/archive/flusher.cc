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
    AskLeaders({Order::Kind::kFlush}, [image, done = std::move(done)](const Reports& reports) mutable {
      done(FindUnarchived(*image, reports));
    });
  });
}

// The time of a complete flush spares a restore from guessing why a marker is missing. It can do without.
void Flusher::AskLeaders(const Order& order, Callback<Reports> done) {
  const WallTime began = context_.shards.at(ShardId(0)).agreed_clock.Now(context_.executor);
  agent_.AskLeaders(order, [this, began, done = std::move(done)](Reports reports) mutable {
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
  agent_.OnLeaving();
  const Instant deadline = context_.executor.Now() + timeout;
  if (step == broker::StopDuty::Step::kBeforeHandOver)
    return Await(nullptr, {Order::Kind::kFlush}, deadline, std::move(done));
  if (context_.state().image->cluster_version() < kLastFlushVersion) {
    const std::set<NodeId> alive = context_.AliveNodes();
    return Await(&alive, {Order::Kind::kFlush}, deadline, std::move(done));
  }
  // Nodes that stop together are alive to each other until it is too late.
  agent_.AskLeaders({Order::Kind::kLastFlush},
                    [this, deadline, done = std::move(done)](const Reports& reports) mutable {
                      Await(&reports.staying, {Order::Kind::kLastFlush}, deadline, std::move(done));
                    });
}

// Producers that went on through other nodes would always leave a tail, which nobody can upload without a majority.
void Flusher::Await(const std::set<NodeId>* staying, Order order, Instant deadline, Callback<Status> done) {
  auto groups = GroupsToArchive(*context_.state().image, context_.self(), staying);
  if (groups.empty()) return done({});
  if (order.kind == Order::Kind::kLastFlush) {
    for (const auto& [group, name] : groups) order.paused.insert(group);
  }
  const Duration patience = staying != nullptr ? kStopPatience : Duration(0);
  Poll(std::make_shared<Stopping>(Stopping{StopFlush(std::move(groups)), deadline, patience, context_.executor.Now(),
                                           std::move(done), std::move(order)}));
}

void Flusher::Poll(const std::shared_ptr<Stopping>& stopping) {
  if (!context_.serving()) return stopping->done(controller::ShuttingDown());
  AskLeaders(stopping->order, [this, stopping](Reports leaders) {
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
