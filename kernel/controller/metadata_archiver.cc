// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/metadata_archiver.h"

#include <algorithm>
#include <utility>

#include "kernel/archive/sweep.h"
#include "kernel/metadata/snapshot.h"

namespace chronik::controller {
namespace {

// Changes come in bursts, and an image may have megabytes.
constexpr std::chrono::seconds kImageIntervalMax{10};

}  // namespace

MetadataArchiver::MetadataArchiver(Context& context, MetadataClient& metadata)
    : context_(context),
      metadata_(metadata),
      options_(context.settings.archive),
      client_(std::make_shared<sink::SinkClient>(context.executor, context.environment.ArchiveWorker(ShardId(0)),
                                                 *context.environment.sink, context.archive_monitor)),
      sweeps_(options_.delete_delay),
      timer_(context.executor) {}

void MetadataArchiver::Wake() {
  if (!busy_ && !cancelled()) timer_.Start(Duration(0), [this] { Plan(); });
}

void MetadataArchiver::OnTopicDeleted() { sweeps_.Request(Now()); }

void MetadataArchiver::Stop() {
  Cancel();
  timer_.Cancel();
  client_->Stop();
}

void MetadataArchiver::Plan() {
  const bool leads = context_.archives() && metadata_.leads();
  if (!leads) error_ = sweep_error_ = "";
  const std::string& error = error_.empty() ? sweep_error_ : error_;
  context_.archive_monitor.Report(sink::ArchiveMonitor::kMetadataSource,
                                  {.error = error.empty() ? "" : "the metadata: " + error});
  if (!leads) return;
  const Term term = metadata_.group()->soft_state().term;
  const bool elected = std::exchange(term_, term) != term;
  if (elected) published_ = nullptr;
  // A partition's leader that was cut off from the metadata may have gone on uploading after its topic was deleted.
  if (elected || Now() >= full_sweep_at_) {
    sweeps_.Request(Now());
    full_sweep_at_ = Now() + options_.full_sweep_interval;
  }
  const bool changed = !published_ || published_->version() != metadata_.image()->version();
  const Instant publish_at = changed ? std::max(publish_after_, backoff_.until()) : Instant::max();
  const Instant sweep_at = published_ && sweeps_.due() ? *sweeps_.due() : Instant::max();
  if (Now() < std::min(publish_at, sweep_at))
    return timer_.Start(std::min({publish_at, sweep_at, full_sweep_at_}) - Now(), [this] { Plan(); });
  busy_ = true;
  Now() >= publish_at ? Publish(metadata_.image()) : Sweep();
}

void MetadataArchiver::Publish(const metadata::ImagePtr& image) {
  publish_after_ = Now() + std::min<Duration>(options_.max_delay, kImageIntervalMax);
  const std::string key = archive::ImageKey(image->cluster_id(), term_, image->version());
  auto store = [this, key, image](Bytes encoded) {
    client_->Store(key, std::move(encoded), Guard([=, this](const Status& stored) { OnStored(key, image, stored); }));
  };
  CallOn<Bytes>(client_->worker(), context_.executor, Guard(std::move(store)),
                [image](auto answer) { answer(metadata::EncodeImage(*image)); });
}

void MetadataArchiver::OnStored(const std::string& key, const metadata::ImagePtr& image, const Status& stored) {
  if (!stored.ok()) {
    if (stored.error().code != ErrorCode::kOverloaded) error_ = stored.error().message;
    backoff_.OnFailure(Now());
    sweeps_.Request(Now());
    return EndJob();
  }
  error_.clear();
  backoff_.OnSuccess();
  published_ = image;
  const std::string replaced = std::exchange(published_key_, key);
  if (replaced.empty() || replaced == key) return EndJob();
  client_->Remove({replaced}, Guard([this](const Status& removed) { removed.ok() ? EndJob() : OnSwept(removed); }));
}

// Only the published image says which topics a restore does without.
void MetadataArchiver::Sweep() {
  sweeps_.OnSwept(Now());
  if (published_->version() != metadata_.image()->version()) sweeps_.Request(Now());
  client_->List(archive::ClusterPrefix(published_->cluster_id()), Guard([this](const Result<sink::Listing>& listing) {
                  if (!listing.ok()) return OnSwept(listing.error());
                  archive::Sweep sweep = archive::PlanClusterSweep(*published_, published_key_, *listing);
                  if (sweep.unpublished) {
                    published_ = nullptr;
                    sweeps_.Request(Now());
                  }
                  client_->Remove(std::move(sweep.garbage), Guard([this](const Status& removed) { OnSwept(removed); }));
                }));
}

void MetadataArchiver::OnSwept(const Status& swept) {
  sweep_error_ = swept.ok() ? "" : "deleting unused objects: " + swept.error().message;
  if (!swept.ok()) sweeps_.Request(Now());
  EndJob();
}

void MetadataArchiver::EndJob() {
  busy_ = false;
  Wake();
}

}  // namespace chronik::controller
