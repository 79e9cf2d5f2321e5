// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/archive/lease_keeper.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "kernel/archive/sweep.h"
#include "kernel/base/log.h"
#include "kernel/base/utc_time.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kRenewalTimeout{5};
constexpr std::chrono::seconds kLeaseRetry{2};
constexpr std::chrono::seconds kLeaseCheckTimeMax{12};

Error WrongSink(const std::string& fault) {
  return {ErrorCode::kNotFound,
          "this node's sink " + fault +
              ", so nothing is archived. Mount or configure the cluster's sink and restart the "
              "node, or copy all its objects here; to fill this one instead, run `chronikctl archive take-over`"};
}

}  // namespace

LeaseKeeper::LeaseKeeper(Context& context, NodeIdentity& identity, MetadataClient& metadata,
                         const StatusExchange& statuses, Callback<const archive::Access&> on_access)
    : context_(context),
      identity_(identity),
      metadata_(metadata),
      statuses_(statuses),
      on_access_(std::move(on_access)),
      client_(std::make_shared<sink::SinkClient>(context.executor, context.environment.ArchiveWorker(ShardId(0)),
                                                 *context.environment.sink, context.archive_monitor)),
      watch_(context.settings.archive.lease_interval, !context.environment.life.established),
      timer_(context.executor),
      stall_timer_(context.executor) {}

void LeaseKeeper::Stop() {
  Cancel();
  timer_.Cancel();
  stall_timer_.Cancel();
  moved_sink_->Stop();
  client_->Stop();
}

archive::LeaseMark LeaseKeeper::Own() const {
  return {metadata_.group()->soft_state().term, metadata_.image()->archive_lease().epoch};
}

void LeaseKeeper::Wake() {
  if (!access_) Check();
  const archive::Access access{watch_.MayUpload(Own()), watch_.MayDelete(Own()),
                               metadata_.image()->archive_lease().floor};
  if (std::exchange(access_, access) != access) on_access_(access);
}

// Renewals would use up the space that a full disk has reserved for the commands that free it. Without producers no
// replica notices a full disk, so its free space counts too.
bool LeaseKeeper::HasRoom() const {
  constexpr int64_t kFreeBytesMin = 1 << 20;
  const model::DiskSpace space = context_.settings.disk_space ? context_.settings.disk_space() : model::DiskSpace{};
  return !statuses_.AnyDiskIsFull() &&
         (space.total_bytes <= 0 || space.usable_bytes >= std::min(kFreeBytesMin, space.total_bytes / 100));
}

// A cluster that is behind the marker renews on a full disk too, because only uploads can free that.
bool LeaseKeeper::ShouldRenew(archive::LeaseMark found) const {
  return watch_.MayRenew(Own()) && (metadata_.leads() || watch_.IsOverdue(found, context_.executor.WallNow())) &&
         (HasRoom() || !watch_.MayUpload(Own()));
}

void LeaseKeeper::Check() {
  stall_timer_.Start(kLeaseCheckTimeMax, [this] {
    context_.archive_monitor.Report(sink::ArchiveMonitor::kLeaseSource,
                                    {.error = "the lease: the snapshot sink leaves a call unanswered"});
  });
  auto on_listed = [this, term = Own().term,
                    begun = context_.executor.Now()](const Result<archive::LeaseMark>& listing) {
    listing.ok() ? watch_.OnListed(*listing, term, begun) : watch_.OnListFailed();
    if (listing.ok()) RememberMarker(listing->epoch);
    Wake();
    if (!listing.ok() || !ShouldRenew(*listing)) return EndCheck(StatusOf(listing));
    // A renewal that an election has interrupted says nothing about the archive.
    MarkAndRenew(*listing, {}, [this, term](const Status& renewed) {
      const bool led_throughout = metadata_.leads() && Own().term == term;
      EndCheck(renewed.ok() || !led_throughout || renewed.error().code == ErrorCode::kOverloaded ? Status() : renewed);
    });
  };
  ReadMarkers(on_listed);
}

// Finds the newest marker. Fails for a sink that is not the cluster's, until this process has accepted it.
void LeaseKeeper::ReadMarkers(Callback<Result<archive::LeaseMark>> done) {
  auto judge = [this, needs_marker = watch_.NeedsMarker(Own()), expected = ExpectedEpoch(),
                done = std::move(done)](const Result<archive::LeaseMark>& newest) mutable {
    if (!needs_marker || !newest.ok()) return done(newest);
    if (markers_.empty()) return done(WrongSink("lacks it"));
    if (newest->epoch >= expected) return done(newest);
    moved_sink_->Run(metadata_.image(), [newest, done = std::move(done)](const Status& complete) mutable {
      if (!complete.ok()) return done(WrongSink("is an old copy (" + complete.error().message + ")"));
      CHRONIK_LOG(kWarn) << "archive: the sink is a copy from " << FormatUtc(static_cast<int64_t>(newest->epoch))
                         << ". It has the newest chunks of this node's replicas, so archiving continues there. Do not "
                            "return to the original";
      done(newest);
    });
  };
  markers_.Read(metadata_.image()->cluster_id(), std::move(judge));
}

// A node that has joined a running cluster has seen no marker yet, but the others store one at each renewal.
uint64_t LeaseKeeper::ExpectedEpoch() const {
  const model::Life& life = identity_.life();
  if (life.sink_epoch > 0 || life.generation == 0U) return life.sink_epoch;
  const auto slack = static_cast<uint64_t>(2 * watch_.interval() / std::chrono::milliseconds(1));
  return Own().epoch - std::min(Own().epoch, slack);
}

// The metadata's epoch cannot expose an old copy of the sink, because its marker may never have been stored. Markers
// of another branch are left out: a copy of the cluster may go on with a sink of its own.
void LeaseKeeper::RememberMarker(uint64_t epoch) {
  if (epoch <= identity_.life().sink_epoch || epoch > Own().epoch) return;
  model::Life life = identity_.life();
  life.sink_epoch = epoch;
  identity_.Update(std::move(life), [](const Status&) {});  // the next marker tries again
}

// A marker of epoch 0 precedes the first renewal, so that no crash leaves a cluster with an epoch and an unmarked sink.
void LeaseKeeper::MarkAndRenew(archive::LeaseMark found, metadata::TermFloor floor, Callback<Status> done) {
  if (Own().epoch > 0 || !markers_.empty()) return Renew(found, floor, std::move(done));
  markers_.Write({Own().term, 0}, LeaseMarkers::Place::kAsBefore,
                 [=, this, done = std::move(done)](const Status& stored) mutable {
                   stored.ok() ? Renew(found, floor, std::move(done)) : done(stored);
                 });
}

// The epoch is committed first, so that no crash leaves a marker which this branch has not reached.
void LeaseKeeper::Renew(archive::LeaseMark found, metadata::TermFloor floor, Callback<Status> done) {
  using enum LeaseMarkers::Place;
  const auto now = static_cast<uint64_t>(std::max<int64_t>(context_.executor.WallNow().time_since_epoch().count(), 0));
  const archive::LeaseMark mark{
      std::max(Own().term, floor.term),
      std::max({now, Own().epoch, identity_.life().sink_epoch, watch_.newest().epoch, found.epoch}) + 1};
  auto finish = [this, mark, done = std::move(done)](const Status& stored) mutable {
    if (stored.ok()) RememberMarker(mark.epoch);
    done(stored);
  };
  auto store = [this, mark, floor, finish = std::move(finish)](const Result<metadata::Effect>& committed) mutable {
    if (!committed.ok()) return finish(committed.error());
    markers_.Write(mark, floor == metadata::TermFloor{} ? kPage : kPageAndRoot, std::move(finish));
  };
  metadata_.Propose(metadata::RenewArchiveLease{mark.epoch, floor}, kRenewalTimeout, Guard(std::move(store)));
}

// A node whose metadata lags is behind the markers too, so it catches up before it blames a copy.
void LeaseKeeper::EndCheck(const Status& status) {
  stall_timer_.Cancel();
  if (!watch_.IsLost(Own())) return Report(status, false);
  metadata_.CatchUp(
      Guard([this, status](const Status& caught_up) { Report(status, caught_up.ok() && watch_.IsLost(Own())); }),
      watch_.interval());
}

void LeaseKeeper::Report(const Status& status, bool lost) {
  std::string error = status.ok() ? "" : "the lease: " + status.error().message;
  if (lost) {
    error = "not archiving: another copy of this cluster has used the archive at " +
            FormatUtc(static_cast<int64_t>(watch_.newest().epoch)) +
            "; if this is the one to keep, stop the other and run `chronikctl archive take-over`";
  }
  context_.archive_monitor.Report(sink::ArchiveMonitor::kLeaseSource, {.error = std::move(error)});
  timer_.Start(status.ok() ? watch_.interval() : std::min<Duration>(watch_.interval(), kLeaseRetry),
               [this] { Check(); });
}

// An owner that still runs would upload and delete until its next check, and might renew past the take-over.
void LeaseKeeper::TakeOver(Callback<Status> done) {
  const std::string cluster_id = metadata_.image()->cluster_id();
  auto take = [this, done = std::move(done)](const Result<LeaseMarkers::Listing>& all) mutable {
    if (!all.ok()) return done(all.error());
    if (watch_.IsRenewedByOther(all->newest, Own(), context_.executor.WallNow())) {
      return done(Error{ErrorCode::kOverloaded, "another copy of this cluster has renewed the lease at " +
                                                    FormatUtc(static_cast<int64_t>(all->newest.epoch)) +
                                                    "; stop that copy, and try again"});
    }
    CHRONIK_LOG(kWarn) << "archive: an operator takes it over; the groups continue in term " << all->floor.term;
    MarkAndRenew(all->newest, all->floor, std::move(done));
  };
  markers_.Read(cluster_id, [this, cluster_id, take = std::move(take)](const Result<archive::LeaseMark>& read) mutable {
    read.ok() ? markers_.List(archive::ClusterPrefix(cluster_id), std::move(take)) : take(read.error());
  });
}

}  // namespace chronik::controller
