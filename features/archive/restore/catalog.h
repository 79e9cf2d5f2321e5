// SPDX-License-Identifier: Apache-2.0
// Reads the archives in a sink without their clusters. Every call blocks, and none writes.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/archive/backup.h"
#include "kernel/archive/keys.h"
#include "kernel/archive/sink/sink.h"
#include "kernel/log/entry.h"
#include "kernel/metadata/image.h"

namespace chronik::restore {

struct ArchivedCluster {
  std::string id;
  uint64_t objects = 0;
  uint64_t bytes = 0;
  WallTime last_written = {};
};

// Whether the archive is at fault, as opposed to the way there.
inline bool IsDamage(const Error& error) {
  return error.code == ErrorCode::kCorrupt || error.code == ErrorCode::kNotFound ||
         error.code == ErrorCode::kOffsetOutOfRange;
}

// Chunks of one group that no manifest of a known partition names.
struct UnnamedChunks {
  GroupId group;
  std::string topic;  // empty if the metadata does not know the group
  PartitionId partition;
  std::string why;
  bool abandoned = false;  // no running cluster can need them
  std::vector<archive::Object> chunks = {};
};

class Catalog {
 public:
  // `sink` outlives the catalog.
  explicit Catalog(sink::Sink& sink) : sink_(sink) {}

  // Lists the sink. It comes before all other calls.
  Status Load();

  // Those that have a metadata image, ascending by id.
  std::vector<ArchivedCluster> Clusters() const;
  // The newest metadata of a cluster; of the only one if `cluster_id` is empty. kNotFound and kInvalidArgument name the
  // clusters that there are.
  Result<metadata::ImagePtr> ReadImage(const std::string& cluster_id);
  // The newest one; of version 0 if the partition has not been archived. kNotFound if it has a receipt or chunks, but
  // no manifest. After ReadImage, an unfinished first upload counts as not archived.
  Result<archive::Manifest> ReadManifest(const std::string& cluster_id, GroupId group);

  // The latest time that the sink gives for an image, a manifest or a chunk whose key begins with `prefix`.
  std::optional<WallTime> LastWritten(const std::string& prefix) const;
  // See archive/flush_time.h. The epoch if the object is missing or unreadable.
  Result<WallTime> ReadFlushTime(const std::string& cluster_id);
  // See archive/horizon.h. Empty for the archive of a cluster version that has none.
  std::optional<WallTime> HorizonOf(const std::string& cluster_id) const;

  // The keys of a partition's backups of deleted records, as they were listed.
  std::vector<std::string> BackupsOf(const std::string& cluster_id, GroupId group) const;
  // kNotFound if it has expired since.
  Result<archive::Backup> ReadBackup(const std::string& key);

  // The chunks of `manifest`, behind those of the backups that are left. They may overlap, and expire at any time.
  Result<std::vector<archive::Chunk>> WithBackups(const std::string& cluster_id, GroupId group,
                                                  const archive::Manifest& manifest);

  // ReadManifest for a restore. Where archive/purged_topic.h applies, it begins with the records that were deleted
  // from `upload_lag` before the horizon or the last deletion on. Its chunks may then skip entries without records.
  Result<archive::Manifest> ReadManifestToRestore(const std::string& cluster_id, GroupId group, std::string_view topic,
                                                  std::chrono::milliseconds upload_lag);

  // Whether the chunk was listed, with its size.
  Status CheckListed(const std::string& cluster_id, GroupId group, const archive::Chunk& chunk);
  // Checks each block and hands it to `visit`, in order, until that fails.
  Status ReadChunk(const std::string& cluster_id, GroupId group, const archive::Chunk& chunk,
                   const std::function<Status(std::vector<log::Entry>)>& visit);
  // Announces a ReadChunk, so that small chunks are fetched ahead of it, many at a time.
  void Expect(const std::string& cluster_id, GroupId group, const archive::Chunk& chunk);

  // The chunks that may hold records which a restore of `image` lacks.
  Result<std::vector<UnnamedChunks>> FindUnnamed(const metadata::MetadataImage& image);
  Result<std::vector<log::Entry>> ReadUnnamed(const archive::Object& chunk);

 private:
  struct ByKey {
    bool operator()(const archive::Object& a, const archive::Object& b) const { return a.key < b.key; }
  };

  // Returns whether all chunks of `backup` before the manifest's start are there, and continue each other.
  bool Prepend(const std::string& cluster_id, GroupId group, const archive::Backup& backup,
               archive::Manifest& manifest);
  void FetchAhead();
  Status List(const std::string& prefix);
  Result<Bytes> ReadNewest(const std::string& prefix, archive::ParsedKey::Kind kind);

  sink::Sink& sink_;
  std::set<archive::Object, ByKey> objects_;
  std::set<std::string> receipts_;  // their keys
  std::set<std::string> backups_;   // likewise
  std::set<std::string> clusters_with_receipts_;
  std::map<std::string, WallTime> horizons_;  // by cluster
  std::deque<archive::Object> expected_;
  std::map<std::string, std::future<Result<Bytes>>> fetched_;  // whole chunks, by key
};

}  // namespace chronik::restore
