// SPDX-License-Identifier: Apache-2.0
// On the metadata's leader: copies the image to the sink when it has changed, and deletes the objects of deleted
// topics.
//
// An image needs no entry in the log to count. Its key has the leader's term, and a leader has all that earlier ones
// committed, so the key that sorts last is the newest. Deleted groups are never used again, so even a deposed leader
// deletes nothing that is needed.
#pragma once

#include <memory>
#include <string>

#include "kernel/archive/access.h"
#include "kernel/archive/backoff.h"
#include "kernel/archive/cluster_sweep.h"
#include "kernel/archive/sink/sink_client.h"
#include "kernel/archive/sweep_schedule.h"
#include "kernel/base/timer.h"
#include "kernel/controller/context.h"
#include "kernel/controller/membership/metadata_client.h"

namespace chronik::controller {

class MetadataArchiver final : public Cancellable {
 public:
  // The node must have a sink.
  MetadataArchiver(Context& context, MetadataClient& metadata);

  // The image or the leadership may have changed.
  void Wake();
  void SetAccess(const archive::Access& access);
  void OnTopicDeleted();
  // Publishes a changed image now. Succeeds if the sink has the current one; else the error says what is in the way.
  Status Flush();
  void Stop();
  sink::SinkClient& client() { return *client_; }
  const archive::Access& access() const { return access_; }
  uint64_t published_changes() const { return published_ ? published_->changes() : 0; }

 private:
  Instant Now() const { return context_.executor.Now(); }
  void Plan();
  void Publish(const metadata::ImagePtr& image);
  void OnStored(const std::string& key, const metadata::ImagePtr& image, const Status& stored);
  void Sweep(bool deletes);
  void List(const std::string& prefix, Callback<archive::ClusterSweep&> done);
  void OnListed(archive::ClusterSweep& sweep, bool deletes);
  void Remove(archive::ClusterSweep& sweep);
  void OnSwept(const Status& swept);
  void EndJob();

  Context& context_;
  MetadataClient& metadata_;
  const archive::Options& options_;
  const std::shared_ptr<sink::SinkClient> client_;
  archive::Access access_;
  archive::SweepSchedule sweeps_;
  archive::Backoff backoff_;
  Timer timer_;
  bool busy_ = false;  // publishing
  bool sweeping_ = false;
  std::set<GroupId> unfinished_;  // deleted groups that the sweep has to list again
  Term term_;                     // in which this node leads, or led last
  metadata::ImagePtr published_;  // in that term; null: none yet
  std::string published_key_;
  Instant publish_after_{};
  Instant full_sweep_at_{};
  Instant check_at_{};
  std::string error_;
  std::string sweep_error_;
};

}  // namespace chronik::controller
