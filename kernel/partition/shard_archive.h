// SPDX-License-Identifier: Apache-2.0
// The parts of the archive that the partitions of one shard share: the way to the sink, the cache, and the limit on
// concurrent uploads. Exists only on a node with a sink. Shard thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "kernel/archive/access.h"
#include "kernel/archive/options.h"
#include "kernel/archive/sink/chunk_reader.h"
#include "kernel/archive/sink/chunk_upload.h"
#include "kernel/archive/sink/substitutes.h"
#include "kernel/base/timer.h"
#include "kernel/partition/read_quota.h"

namespace chronik::partition {

class Archiver;

class ShardArchive {
 public:
  // Everything here outlives the archive.
  struct Dependencies {
    const archive::Options& options;
    Executor& worker;
    sink::Sink& sink;
    sink::ArchiveMonitor& monitor;
    SharedBudget& memory;  // of the node, for blocks
    uint64_t loan_bytes_max;
    std::function<uint64_t(GroupId)> random;
  };

  ShardArchive(ShardId shard, Executor& executor, Dependencies dependencies);

  // Nothing is archived until the cluster has an id, and a version that allows it.
  void Enable(std::string cluster_id);
  bool enabled() const { return !cluster_id_.empty(); }
  void SetAccess(const archive::Access& access) { access_ = access; }
  const archive::Access& access() const { return access_; }
  void Stop();

  const std::string& cluster_id() const { return cluster_id_; }
  const archive::Options& options() const { return with_.options; }
  sink::SinkClient& client() { return *client_; }
  sink::ChunkReader& reader() { return *reader_; }
  // As ChunkReader::Read, but a missing chunk is read from its substitute.
  void Read(sink::ChunkReader::Request request, Callback<Result<sink::Block>> done) {
    substitutes_->Read(std::move(request), std::move(done));
  }
  SharedBudget& memory() const { return with_.memory; }
  // One upload at a time is prepared without a turn.
  std::weak_ptr<sink::ChunkUpload>& prepared_upload() { return prepared_upload_; }
  ReadQuota& turns() { return turns_; }  // one unit for each job that runs
  uint64_t NewNonce(GroupId group) const { return with_.random(group); }
  sink::StoredChunk Locate(GroupId group, const archive::Chunk& chunk) const;

  // The node's condition includes the archivers that are listed here. Idle ones are not, and cost nothing.
  void SetListed(GroupId group, const Archiver* archiver);

  // Reads the chunk's index, past the cache.
  void Check(GroupId group, const archive::Chunk& chunk, Callback<Status> done);
  // Likewise, for a chunk that this node needs: a failure shows in the node's condition for some seconds.
  void Find(GroupId group, const archive::Chunk& chunk, Callback<Status> done);

 private:
  static constexpr uint64_t kConcurrentJobs = 2;

  void Report();

  const ShardId shard_;
  const Dependencies with_;
  const std::shared_ptr<sink::SinkClient> client_;
  const std::shared_ptr<sink::ChunkReader> reader_;
  const std::shared_ptr<sink::Substitutes> substitutes_ = std::make_shared<sink::Substitutes>(*client_, *reader_);
  ReadQuota turns_{kConcurrentJobs};
  std::weak_ptr<sink::ChunkUpload> prepared_upload_;
  std::string cluster_id_;
  archive::Access access_;
  std::map<GroupId, const Archiver*> listed_;
  std::optional<Error> not_found_;
  Instant not_found_until_{};
  Timer report_timer_;
};

}  // namespace chronik::partition
