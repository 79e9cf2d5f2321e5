// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/archive.h"

#include <algorithm>
#include <utility>

#include "kernel/archive/block.h"
#include "kernel/archive/horizon.h"
#include "kernel/archive/manifest_keys.h"
#include "kernel/archive/receipt.h"
#include "kernel/archive/sweep.h"
#include "kernel/metadata/image_editor.h"
#include "kernel/metadata/snapshot.h"

namespace chronik::sim::brokers {
namespace {

constexpr size_t kLeasePageMarkers = 6;

archive::ManifestKeys KeysBelow(const sink::TestSink::Bucket& bucket, const std::string& prefix) {
  archive::ManifestKeys keys;
  for (auto at = bucket.lower_bound(prefix + "manifest-"); at != bucket.end() && at->first.starts_with(prefix); ++at)
    keys.Add(at->first);
  return keys;
}

bool IsSound(const Bytes& object, const archive::Chunk& chunk) {
  if (object.size() != chunk.object_bytes) return false;
  const auto index = archive::DecodeBlockIndex(object.view().last(chunk.index_bytes), chunk);
  return index.ok() && std::ranges::all_of(*index, [&object](const archive::BlockInfo& block) {
           return archive::DecodeBlock(object.Slice(block.position, block.stored_bytes), block).ok();
         });
}

}  // namespace

std::optional<archive::Manifest> PublishedManifest(const sink::TestSink::Bucket& bucket, const std::string& prefix) {
  const archive::ManifestKeys keys = KeysBelow(bucket, prefix);
  auto manifest = keys.whole.empty() ? archive::Manifest{} : archive::DecodeManifest(bucket.at(keys.whole));
  if (manifest.ok() && !keys.tail.empty()) manifest = archive::DecodeTail(bucket.at(keys.tail), *manifest);
  return manifest.ok() ? std::optional(*manifest) : std::nullopt;
}

bool HoldsImage(const Bytes& object, const metadata::MetadataImage& image) {
  const auto archived = metadata::DecodeImage(object);
  if (!archived.ok() || (*archived)->changes() != image.changes()) return false;
  metadata::ImageEditor editor(**archived);
  editor.SetVersion(image.version());
  editor.SetArchiveLease(image.archive_lease());
  return editor.image() == image;
}

// The delay of deletions outlasts a pause of a process and a late put behind it.
void Archive::Adjust(model::Settings& settings) {
  settings.archive = {.enabled = true,
                      .chunk_bytes = 4 << 10,
                      .chunk_entries = 10,
                      .block_bytes = 2 << 10,
                      .max_delay = std::chrono::seconds(1),
                      .delete_delay = std::chrono::seconds(6),
                      .check_interval = std::chrono::seconds(4),
                      .full_sweep_interval = std::chrono::seconds(8),
                      .lease_interval = std::chrono::milliseconds(1500),
                      .cache_bytes = 48 << 10,
                      .lease_page_markers = kLeasePageMarkers,
                      .merged_chunks_min = 4,
                      .whole_manifest_chunks = 3};
  settings.retention_check_interval = std::chrono::milliseconds(700);
}

std::unique_ptr<sink::TestSink> Archive::Connect() {
  return std::make_unique<sink::TestSink>(
      bucket_, [this](Duration delay, Task task) { s_.After(delay, std::move(task)); },
      [this](sink::TestSink::Call call, const std::string&) { return Decide(call); });
}

void Archive::StartFaults() {
  faulty_ = true;
  ChangeWeather();
}

void Archive::ChangeWeather() {
  weather_ = faulty_ ? DrawWeather(s_.random()) : Weather::kFine;
  if (!faulty_) return;
  if (s_.random().OneIn(4)) EnableTiering();
  s_.After(s_.random().Between(std::chrono::milliseconds(100), std::chrono::seconds(2)), [this] { ChangeWeather(); });
}

// The topic's chunks are then replaced by verified ones.
void Archive::EnableTiering() {
  std::vector<std::string> topics;
  image_->ForEachTopic([&topics](const metadata::TopicPtr& topic) { topics.push_back(topic->name); });
  if (topics.empty()) return;
  using How = model::ConfigChange::How;
  const model::TopicConfigChange change{
      topics[s_.random().Below(topics.size())],
      false,
      {{"remote.storage.enable", How::kSet, "true"}, {"local.retention.bytes", How::kSet, "2000"}}};
  operator_.Call<Status>(
      operator_.AnySlot(), ShardId(0), std::chrono::seconds(1),
      [change](Node& node, ShardId here, auto answer) {
        node.broker().on(here).topics.ChangeTopicConfigs({change}, false, std::chrono::seconds(1),
                                                         [answer](const auto&) mutable { answer(Status()); });
      },
      [](const Status*) {});
}

sink::TestSink::Fate Archive::Decide(sink::TestSink::Call call) {
  using Call = sink::TestSink::Call;
  if (call == Call::kRemove) Observe();  // the remover may be dead by the next check, and the only one who knew why
  return DrawFate(faulty_ ? weather_ : Weather::kFine, call, s_.random());
}

void Archive::OnFork() {
  forked_ = true;
  for (const auto& [group, manifest] : committed_) ObserveBranch(group, manifest);
}

// Versions repeat in the branches, so the term tells which manifest is the newest.
void Archive::ObserveBranch(GroupId group, const archive::Manifest& manifest) {
  for (const archive::Chunk& chunk : manifest.chunks) {
    BranchChunk& seen = chunks_of_branches_[archive::ChunkKey(image_->cluster_id(), group, chunk)];
    seen = {group, chunk, std::max(seen.named_in, manifest.term)};
  }
  archive::Manifest& known = committed_[group];
  if (std::pair(manifest.term, manifest.version) > std::pair(known.term, known.version)) known = manifest;
}

void Archive::Observe() {
  for (size_t slot = 0; slot < c_.size(); ++slot) {
    Node* const node = c_.node(slot);
    if (node == nullptr || !node->has_broker()) continue;
    const metadata::ImagePtr image = node->broker().on(ShardId(0)).cluster.image();
    if (image->version() > image_->version()) image_ = image;
    image->ForEachTopic([&](const metadata::TopicPtr& topic) {
      for (const metadata::Partition& partition : topic->partitions) {
        const archive::Manifest* const manifest = node->broker().manifest(partition.group);
        if (forked_ && manifest != nullptr) {
          ObserveBranch(partition.group, *manifest);
          if (topic->configs.contains("retention.bytes"))
            expired_before_[partition.group] = std::max(expired_before_[partition.group], manifest->start);
          continue;
        }
        archive::Manifest& known = committed_[partition.group];
        if (manifest == nullptr || manifest->version < known.version) continue;
        if (manifest->version > known.version) known = *manifest;
        if (*manifest != known)
          c_.Violate("archive: group " + std::to_string(partition.group.value) + " has two manifests");
      }
    });
  }
}

void Archive::CheckChunksExist(GroupId group, const archive::Manifest& manifest, const char* whose) {
  for (const archive::Chunk& chunk : manifest.chunks) {
    const std::string key = archive::ChunkKey(image_->cluster_id(), group, chunk);
    if (!bucket_.contains(key) && chunk.next_offset > expired_before_[group])
      c_.Violate(std::string("archive: ") + whose + " names " + key + ", which is missing");
  }
}

// A chunk that covers the same indexes has the same entries, unless it belongs to a branch that never named them.
bool Archive::HasReplacement(const BranchChunk& gone) const {
  return std::ranges::any_of(chunks_of_branches_, [&](const auto& other) {
    const archive::Chunk& chunk = other.second.chunk;
    return other.second.group == gone.group && chunk.first <= gone.chunk.first && chunk.last >= gone.chunk.last &&
           chunk.last_term >= gone.chunk.last_term && !archive::IsRecoveryBetween(gone.named_in, chunk.last_term) &&
           bucket_.contains(other.first);
  });
}

void Archive::Check() {
  Observe();
  for (const auto& [key, seen] : chunks_of_branches_) {
    if (!bucket_.contains(key) && seen.chunk.next_offset > expired_before_[seen.group] && !HasReplacement(seen))
      c_.Violate("archive: the failover has cost " + key);
  }
  std::erase_if(committed_, [this](const auto& known) { return image_->IsDeleted(known.first); });
  for (const auto& [group, manifest] : committed_) {
    CheckChunksExist(group, manifest, "the state");
    const auto published = PublishedManifest(bucket_, archive::PartitionPrefix(image_->cluster_id(), group));
    published ? CheckChunksExist(group, *published, "the published manifest")
              : c_.Violate("archive: the manifest of group " + std::to_string(group.value) + " cannot be read");
  }
}

std::string Archive::WhyIncomplete(GroupId group, std::set<std::string>& named) {
  const archive::Manifest& manifest = committed_[group];
  const std::string name = "group " + std::to_string(group.value);
  for (size_t slot = 0; slot < c_.size(); ++slot) {
    const replica::Replica* const replica =
        c_.serving(slot) != nullptr ? c_.serving(slot)->broker().replica(group) : nullptr;
    if (replica != nullptr && replica->high_watermark() != manifest.end.offset)
      return name + " is not archived to its end";
  }
  if (manifest.version == 0) return {};
  const std::string prefix = archive::PartitionPrefix(image_->cluster_id(), group);
  if (PublishedManifest(bucket_, prefix) != manifest) return name + " is not published";
  const archive::ManifestKeys keys = KeysBelow(bucket_, prefix);
  named.insert({keys.whole, keys.tail, archive::ReceiptKey(image_->cluster_id(), group)});
  for (const archive::Chunk& chunk : manifest.chunks)
    named.insert(archive::ChunkKey(image_->cluster_id(), group, chunk));
  return {};
}

std::string Archive::WhyNotSettled() {
  Check();
  std::set<std::string> named;
  for (const auto& [group, manifest] : committed_) {
    if (std::string why = WhyIncomplete(group, named); !why.empty()) return why;
  }
  size_t images = 0;
  size_t leases = 0;
  size_t horizons = 0;
  for (const auto& [key, object] : bucket_) {
    if (!key.starts_with(archive::ClusterPrefix(image_->cluster_id())) || named.contains(key)) continue;
    if (key.find("/lease-") != std::string::npos && ++leases <= kLeasePageMarkers + 2) continue;
    if (archive::ParseHorizonKey(image_->cluster_id(), key) && ++horizons == 1) continue;
    const bool current = key.starts_with(archive::MetadataPrefix(image_->cluster_id())) && HoldsImage(object, *image_);
    if (!current || ++images > 1) return "nothing names " + key;
  }
  if (images == 0) return "the metadata is not archived";
  for (const auto& [group, manifest] : committed_) {
    for (const archive::Chunk& chunk : manifest.chunks) {
      const auto object = bucket_.find(archive::ChunkKey(image_->cluster_id(), group, chunk));
      if (object != bucket_.end() && !IsSound(object->second, chunk))
        c_.Violate("archive: " + object->first + " is damaged");
    }
  }
  return {};
}

}  // namespace chronik::sim::brokers
