// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/catalog.h"

#include <algorithm>
#include <deque>
#include <format>
#include <ranges>
#include <set>
#include <utility>

#include "features/archive/restore/blocking.h"
#include "kernel/archive/block.h"
#include "kernel/archive/flush_time.h"
#include "kernel/archive/horizon.h"
#include "kernel/archive/manifest_keys.h"
#include "kernel/archive/purged_topic.h"
#include "kernel/archive/receipt.h"
#include "kernel/archive/sweep.h"
#include "kernel/base/joined.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/snapshot.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::restore {
namespace {

constexpr size_t kBlocksInFlight = 8;
constexpr size_t kChunksInFlight = 32;
constexpr uint64_t kSmallChunkBytesMax = 2 << 20;  // such a chunk is read with one request
constexpr const char* kAbandoned = "a forced recovery, a failover or a take-over has abandoned them";
constexpr int kNewestAttempts = 5;

Error Naming(const std::string& key, const Error& error) {
  return {error.code, (error.message.contains(key) ? "" : key + ": ") + error.message};
}

std::future<Result<Bytes>> StartGet(sink::Sink& sink, const std::string& key, uint64_t position, uint64_t bytes) {
  return Start<Result<Bytes>>([&](auto done) { sink.Get(key, position, bytes, std::move(done)); });
}

Result<archive::Manifest> GetManifest(sink::Sink& sink, const archive::ManifestKeys& keys) {
  const Result<Bytes> whole = StartGet(sink, keys.whole, 0, 0).get();
  auto base = whole.ok() ? archive::DecodeManifest(*whole) : whole.error();
  if (!base.ok() || keys.tail.empty()) return base;
  const Result<Bytes> tail = StartGet(sink, keys.tail, 0, 0).get();
  return tail.ok() ? archive::DecodeTail(*tail, *base) : tail.error();
}

}  // namespace

Status Catalog::Load() { return List(""); }

Status Catalog::List(const std::string& prefix) {
  auto old = objects_.lower_bound({prefix});
  while (old != objects_.end() && old->key.starts_with(prefix)) old = objects_.erase(old);
  const auto add = [this](const archive::Object& object) {
    if (archive::ParseKey(object.key)) objects_.insert(object);
    const std::string cluster_id = object.key.substr(0, object.key.find('/'));
    if (archive::ParseReceiptKey(cluster_id, object.key)) receipts_.insert(object.key);
    if (archive::ParseBackupKey(cluster_id, object.key)) backups_.insert(object.key);
    if (const std::optional<WallTime> horizon = archive::ParseHorizonKey(cluster_id, object.key))
      horizons_[cluster_id] = std::max(horizons_[cluster_id], *horizon);
  };
  return Start<Status>([&](auto done) { sink_.List(prefix, add, std::move(done)); }).get();
}

std::vector<ArchivedCluster> Catalog::Clusters() const {
  std::map<std::string, ArchivedCluster> all;
  std::set<std::string> with_image;
  for (const archive::Object& object : objects_) {
    const std::optional<archive::ParsedKey> key = archive::ParseKey(object.key);
    if (!key) continue;
    ArchivedCluster& cluster = all[std::string(key->cluster_id)];
    cluster.id = key->cluster_id;
    ++cluster.objects;
    cluster.bytes += object.bytes;
    cluster.last_written = std::max(cluster.last_written, object.created);
    if (key->kind == archive::ParsedKey::Kind::kImage) with_image.insert(cluster.id);
  }
  std::vector<ArchivedCluster> clusters;
  for (const std::string& id : with_image) clusters.push_back(all.at(id));
  return clusters;
}

// Empty bytes if there is none. A cluster that still runs may have replaced it since the listing.
Result<Bytes> Catalog::ReadNewest(const std::string& prefix, archive::ParsedKey::Kind kind) {
  for (int attempt = 1;; ++attempt) {
    std::string newest;
    for (auto at = objects_.lower_bound({prefix}); at != objects_.end() && at->key.starts_with(prefix); ++at) {
      if (const auto key = archive::ParseKey(at->key); key && key->kind == kind) newest = at->key;
    }
    if (newest.empty()) return Bytes();
    Result<Bytes> bytes = StartGet(sink_, newest, 0, 0).get();
    if (bytes.ok()) return bytes->empty() ? Error{ErrorCode::kCorrupt, newest + " is empty"} : bytes;
    if (bytes.error().code != ErrorCode::kNotFound || attempt == kNewestAttempts) return Naming(newest, bytes.error());
    CHRONIK_RETURN_IF_ERROR(List(prefix));
  }
}

Result<metadata::ImagePtr> Catalog::ReadImage(const std::string& cluster_id) {
  const std::vector<ArchivedCluster> clusters = Clusters();
  if (clusters.empty()) return Error{ErrorCode::kNotFound, "the snapshot sink holds no archive"};
  const std::string ids = Joined(clusters, ", ", &ArchivedCluster::id);
  if (cluster_id.empty() && clusters.size() > 1)
    return Error{ErrorCode::kInvalidArgument, "the snapshot sink holds several clusters: " + ids};
  const std::string id = cluster_id.empty() ? clusters.front().id : cluster_id;
  if (std::ranges::count(clusters, id, &ArchivedCluster::id) == 0)
    return Error{ErrorCode::kNotFound, std::format("the snapshot sink holds no cluster '{}', but {}", id, ids)};
  const auto bytes = ReadNewest(archive::MetadataPrefix(id), archive::ParsedKey::Kind::kImage);
  if (!bytes.ok()) return bytes.error();
  auto image = metadata::DecodeImage(*bytes);
  if (!image.ok()) return Naming(archive::MetadataPrefix(id), image.error());
  if ((*image)->cluster_version() >= metadata::kFullBackupVersion) clusters_with_receipts_.insert(id);
  if ((*image)->cluster_id() == id) return image;
  return Error{ErrorCode::kCorrupt,
               std::format("the metadata below {} belongs to cluster {}", id, (*image)->cluster_id())};
}

Result<archive::Manifest> Catalog::ReadManifest(const std::string& cluster_id, GroupId group) {
  const std::string prefix = archive::PartitionPrefix(cluster_id, group);
  for (int attempt = 1;; ++attempt) {
    archive::ManifestKeys keys;
    std::set<uint64_t> numbers;  // of the chunks, their first indexes
    for (auto at = objects_.lower_bound({prefix}); at != objects_.end() && at->key.starts_with(prefix); ++at) {
      keys.Add(at->key);
      numbers.insert(archive::ParseKey(at->key).value().number);
    }
    // A leader that dies between the first chunk and its manifest leaves that chunk, and so may each successor.
    const bool is_unfinished =
        keys.whole.empty() && keys.tail.empty() && numbers.size() == 1 && clusters_with_receipts_.contains(cluster_id);
    if ((keys.any.empty() || is_unfinished) && !receipts_.contains(archive::ReceiptKey(cluster_id, group)))
      return archive::Manifest{};
    // A listing can miss a manifest that is being replaced.
    const char* const missing = keys.any.empty() ? " was archived, but all its objects are missing"
                                                 : " has chunks, but its manifest is missing";
    auto manifest = keys.whole.empty() ? Error{ErrorCode::kNotFound, prefix + missing} : GetManifest(sink_, keys);
    if (manifest.ok()) return manifest;
    if (manifest.error().code != ErrorCode::kNotFound || attempt == kNewestAttempts)
      return Naming(prefix, manifest.error());
    CHRONIK_RETURN_IF_ERROR(List(prefix));
  }
}

std::optional<WallTime> Catalog::LastWritten(const std::string& prefix) const {
  WallTime last;
  for (auto at = objects_.lower_bound({prefix}); at != objects_.end() && at->key.starts_with(prefix); ++at)
    last = std::max(last, at->created);
  return last > WallTime() ? std::optional(last) : std::nullopt;
}

Result<WallTime> Catalog::ReadFlushTime(const std::string& cluster_id) {
  const Result<Bytes> bytes = StartGet(sink_, archive::FlushTimeKey(cluster_id), 0, 0).get();
  if (!bytes.ok()) return IsDamage(bytes.error()) ? Result<WallTime>(WallTime()) : bytes.error();
  const std::string text(bytes->view().begin(), bytes->view().end());
  return WallTime(std::chrono::milliseconds(metadata::ParseConfigInteger(text).value_or(0)));
}

std::optional<WallTime> Catalog::HorizonOf(const std::string& cluster_id) const {
  const auto found = horizons_.find(cluster_id);
  return found != horizons_.end() ? std::optional(found->second) : std::nullopt;
}

std::vector<std::string> Catalog::BackupsOf(const std::string& cluster_id, GroupId group) const {
  const std::string prefix = archive::BackupPrefix(cluster_id, group);
  return {backups_.lower_bound(prefix), backups_.lower_bound(prefix + "~")};
}

Result<archive::Backup> Catalog::ReadBackup(const std::string& key) {
  const Result<Bytes> bytes = StartGet(sink_, key, 0, 0).get();
  auto backup = bytes.ok() ? archive::DecodeBackup(*bytes) : bytes.error();
  return backup.ok() ? backup : Naming(key, backup.error());
}

Result<std::vector<archive::Chunk>> Catalog::WithBackups(const std::string& cluster_id, GroupId group,
                                                         const archive::Manifest& manifest) {
  archive::Backup history{manifest.start, manifest.chunks};
  const std::vector<std::string> keys = BackupsOf(cluster_id, group);
  for (const std::string& key : std::views::reverse(keys)) {
    const Result<archive::Backup> backup = ReadBackup(key);
    if (!backup.ok() && !IsDamage(backup.error())) return backup.error();
    if (backup.ok()) history.Prepend(*backup);
  }
  return std::move(history.chunks);
}

Result<archive::Manifest> Catalog::ReadManifestToRestore(const std::string& cluster_id, GroupId group,
                                                         std::string_view topic, std::chrono::milliseconds upload_lag) {
  Result<archive::Manifest> manifest = ReadManifest(cluster_id, group);
  if (!manifest.ok() || !archive::IsPurgedByItsReader(topic)) return manifest;
  const std::vector<std::string> keys = BackupsOf(cluster_id, group);
  const auto deleted_at = [&](const std::string& key) {
    return archive::ParseBackupKey(cluster_id, key).value_or(archive::ParsedBackupKey{}).deleted_at;
  };
  const WallTime horizon = HorizonOf(cluster_id).value_or(WallTime::max());
  for (const std::string& key : std::views::reverse(keys)) {
    if (deleted_at(key) < std::min(deleted_at(keys.back()), horizon) - upload_lag) break;
    const Result<archive::Backup> backup = ReadBackup(key);
    if (!backup.ok() && !IsDamage(backup.error())) return backup.error();
    if (!backup.ok() || !Prepend(cluster_id, group, *backup, *manifest)) break;
  }
  return manifest;
}

bool Catalog::Prepend(const std::string& cluster_id, GroupId group, const archive::Backup& backup,
                      archive::Manifest& manifest) {
  std::vector<archive::Chunk>& chunks = manifest.chunks;
  for (const archive::Chunk& chunk : std::views::reverse(backup.chunks)) {
    const LogIndex next_index = chunks.empty() ? manifest.end.index + 1 : chunks.front().first;
    const Offset next_offset = chunks.empty() ? manifest.end.offset : chunks.front().base_offset;
    if (chunk.first < next_index) {
      if (chunk.last >= next_index || chunk.next_offset != next_offset || !CheckListed(cluster_id, group, chunk).ok())
        return false;
      chunks.insert(chunks.begin(), chunk);
    }
    if (!chunks.empty()) manifest.start = std::min(manifest.start, std::max(backup.start, chunks.front().base_offset));
  }
  return true;
}

Status Catalog::CheckListed(const std::string& cluster_id, GroupId group, const archive::Chunk& chunk) {
  const std::string key = archive::ChunkKey(cluster_id, group, chunk);
  if (!objects_.contains({key})) CHRONIK_RETURN_IF_ERROR(List(key));  // it may be newer than the listing
  const auto listed = objects_.find({key});
  if (listed == objects_.end()) return Error{ErrorCode::kNotFound, key + " is missing"};
  if (listed->bytes == chunk.object_bytes) return {};
  return Error{ErrorCode::kCorrupt,
               std::format("{} has {} bytes instead of {}", key, listed->bytes, chunk.object_bytes)};
}

Status Catalog::ReadChunk(const std::string& cluster_id, GroupId group, const archive::Chunk& chunk,
                          const std::function<Status(std::vector<log::Entry>)>& visit) {
  const std::string key = archive::ChunkKey(cluster_id, group, chunk);
  auto fetched = fetched_.extract(key);
  FetchAhead();
  const Result<Bytes> whole = fetched ? fetched.mapped().get() : Bytes();
  const auto get = [&](uint64_t position, uint64_t bytes) {
    if (!whole.ok() || whole->size() != chunk.object_bytes) return StartGet(sink_, key, position, bytes);
    return Start<Result<Bytes>>([&](auto done) { done(whole->Slice(position, bytes)); });
  };
  const auto tail = get(chunk.object_bytes - chunk.index_bytes, chunk.index_bytes).get();
  const auto index = tail.ok() ? archive::DecodeBlockIndex(*tail, chunk) : tail.error();
  if (!index.ok()) return Naming(key, index.error());
  std::deque<std::future<Result<Bytes>>> gets;
  auto next = index->begin();
  for (const archive::BlockInfo& block : *index) {
    for (; next != index->end() && gets.size() < kBlocksInFlight; ++next)
      gets.push_back(get(next->position, next->stored_bytes));
    const Result<Bytes> stored = gets.front().get();
    gets.pop_front();
    auto entries = stored.ok() ? archive::DecodeBlock(*stored, block) : stored.error();
    if (!entries.ok()) return Naming(key, entries.error());
    CHRONIK_RETURN_IF_ERROR(visit(*std::move(entries)));
  }
  return {};
}

void Catalog::Expect(const std::string& cluster_id, GroupId group, const archive::Chunk& chunk) {
  const auto listed = objects_.find({archive::ChunkKey(cluster_id, group, chunk)});
  if (listed == objects_.end() || listed->bytes != chunk.object_bytes || chunk.object_bytes > kSmallChunkBytesMax)
    return;
  expected_.push_back(*listed);
  FetchAhead();
}

void Catalog::FetchAhead() {
  for (; !expected_.empty() && fetched_.size() < kChunksInFlight; expected_.pop_front())
    fetched_[expected_.front().key] = StartGet(sink_, expected_.front().key, 0, expected_.front().bytes);
}

Result<std::vector<UnnamedChunks>> Catalog::FindUnnamed(const metadata::MetadataImage& image) {
  std::set<GroupId> groups;
  for (const archive::Object& object : objects_) {
    const archive::ParsedKey key = *archive::ParseKey(object.key);
    if (key.cluster_id == image.cluster_id() && key.kind == archive::ParsedKey::Kind::kChunk &&
        (!image.IsDeleted(key.group) || image.archive_lease().IsContested(key.group, key.term)))
      groups.insert(key.group);
  }
  image.kept_topics().ForEach([&groups](const TopicId&, const metadata::KeptTopicPtr& topic) {
    for (const metadata::KeptPartition& partition : topic->partitions) groups.erase(partition.group);
  });
  std::vector<UnnamedChunks> all;
  for (const GroupId group : groups) {
    const std::string prefix = archive::PartitionPrefix(image.cluster_id(), group) + "chunk-";
    std::vector<archive::Object> chunks(objects_.lower_bound({prefix}), objects_.lower_bound({prefix + "~"}));
    const auto place = image.FindGroup(group);
    if (!place) {
      const bool skipped = group < image.next_group_id();
      all.push_back({group, "", PartitionId(-1),
                     skipped ? kAbandoned : "their topic is newer than the archived metadata", skipped,
                     std::move(chunks)});
      continue;
    }
    const std::string& topic = image.FindTopic(place->topic)->name;
    const auto manifest = ReadManifest(image.cluster_id(), group);
    if (!manifest.ok()) {
      if (!IsDamage(manifest.error())) return manifest.error();
      all.push_back({group, topic, place->partition, "their manifest is missing or damaged", false, std::move(chunks)});
      continue;
    }
    if (manifest->version == 0) {
      all.push_back(
          {group, topic, place->partition, "their first manifest was not uploaded", false, std::move(chunks)});
      continue;
    }
    archive::PartitionSweep sweep(image.cluster_id(), group, *manifest, {.term = manifest->term, .compacted = true});
    for (const archive::Object& chunk : chunks) sweep.Add(chunk);
    const archive::Sweep swept = sweep.Finish();
    const bool needed = !swept.missing.empty();
    all.push_back({group, topic, place->partition, needed ? "they may stand in for missing chunks" : kAbandoned,
                   !needed, swept.set_aside});
    std::erase_if(chunks, [&](const archive::Object& chunk) {
      const archive::ParsedKey key = *archive::ParseKey(chunk.key);
      return key.number <= manifest->end.index.value || archive::IsRecoveryBetween(key.term, manifest->term);
    });
    all.push_back(
        {group, topic, place->partition, "they are newer than their manifest", false, {chunks.begin(), chunks.end()}});
  }
  std::erase_if(all, [](const UnnamedChunks& some) { return some.chunks.empty(); });
  return all;
}

Result<std::vector<log::Entry>> Catalog::ReadUnnamed(const archive::Object& chunk) {
  const Result<Bytes> object = StartGet(sink_, chunk.key, 0, chunk.bytes).get();
  auto entries =
      object.ok() ? archive::DecodeChunk(*object, LogIndex(archive::ParseKey(chunk.key)->number)) : object.error();
  return entries.ok() ? std::move(entries) : Naming(chunk.key, entries.error());
}

}  // namespace chronik::restore
