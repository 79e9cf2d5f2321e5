// SPDX-License-Identifier: Apache-2.0
// The snapshot sink of a simulated cluster, its faults, and what must hold of it:
//   - at any time, every chunk exists that the newest committed manifest names, or the newest one in the bucket;
//   - in the end, all committed records are archived, and the bucket holds nothing else.
// Puts come late, get lost with or without an error, and are repeated. Gets fail or return other bytes.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "kernel/archive/manifest.h"
#include "kernel/archive/sink/test_sink.h"
#include "tests/simulation/brokers/caller.h"
#include "tests/simulation/brokers/sink_weather.h"

namespace chronik::sim::brokers {

// Whether the object has all of the image but the latest renewals of the lease.
bool HoldsImage(const Bytes& object, const metadata::MetadataImage& image);

// The manifest that the bucket holds below `prefix`. Empty if its objects do not fit together.
std::optional<archive::Manifest> PublishedManifest(const sink::TestSink::Bucket& bucket, const std::string& prefix);

class Archive {
 public:
  explicit Archive(Cluster& cluster) : c_(cluster), s_(cluster.scheduler()), operator_(cluster) {}

  static void Adjust(model::Settings& settings);
  std::unique_ptr<sink::TestSink> Connect();

  // From now on the sink has faults, and an operator turns tiering on for topics.
  void StartFaults();
  void Heal() { faulty_ = false; }

  // Now and then.
  void Check();
  // A failover abandons committed entries, and the manifests among them. From now on the chunks of every branch have to
  // stay unless they are merged, so the clients must have stopped deleting.
  void OnFork();
  // Empty once the archive is complete and clean.
  std::string WhyNotSettled();

 private:
  struct BranchChunk {
    GroupId group;
    archive::Chunk chunk;
    Term named_in;  // of the latest manifest that has named it
  };

  bool HasReplacement(const BranchChunk& gone) const;
  void ChangeWeather();
  void EnableTiering();
  sink::TestSink::Fate Decide(sink::TestSink::Call call);
  void Observe();
  void ObserveBranch(GroupId group, const archive::Manifest& manifest);
  void CheckChunksExist(GroupId group, const archive::Manifest& manifest, const char* whose);
  std::string WhyIncomplete(GroupId group, std::set<std::string>& named);

  Cluster& c_;
  Scheduler& s_;
  Caller operator_;
  sink::TestSink::Bucket bucket_;
  bool faulty_ = false;
  bool forked_ = false;
  std::map<std::string, BranchChunk> chunks_of_branches_;  // by key
  std::map<GroupId, Offset> expired_before_;               // retention goes on after the fork
  Weather weather_ = Weather::kFine;
  metadata::ImagePtr image_ = metadata::MetadataImage::Empty();  // the newest that was seen
  std::map<GroupId, archive::Manifest> committed_;               // likewise
};

}  // namespace chronik::sim::brokers
