// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sweep.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

namespace chronik::archive {
namespace {

bool Lists(std::span<const Object> listing, std::string_view key) {
  return std::ranges::find(listing, key, &Object::key) != listing.end();
}

// Manifests go before chunks, the oldest first. The newest one that is left then never names a deleted chunk.
bool GoesFirst(const std::string& a, const std::string& b) {
  const auto is_chunk = [](const std::string& key) { return ParseKey(key)->kind == ParsedKey::Kind::kChunk; };
  return is_chunk(a) != is_chunk(b) ? is_chunk(b) : a < b;
}

}  // namespace

Sweep PlanPartitionSweep(std::string_view cluster_id, GroupId group, const Manifest& manifest, Term term,
                         std::span<const Object> listing) {
  const std::string manifest_key = ManifestKey(cluster_id, group, manifest);
  Sweep sweep;
  sweep.unpublished = manifest.version > 0 && !Lists(listing, manifest_key);
  if (sweep.unpublished) return sweep;
  std::map<std::string, const Chunk*> unseen;
  for (const Chunk& chunk : manifest.chunks) {
    if (chunk.origin.empty()) unseen.emplace(ChunkKey(cluster_id, group, chunk), &chunk);
  }
  for (const Object& object : listing) {
    if (const auto named = unseen.find(object.key); named != unseen.end()) {
      if (named->second->object_bytes == object.bytes) unseen.erase(named);
      continue;
    }
    const std::optional<ParsedKey> key = ParseKey(object.key);
    const bool own = key && key->cluster_id == cluster_id && key->group == group;
    if (own && key->term <= term && object.key != manifest_key) sweep.garbage.push_back(object.key);
  }
  for (const auto& [key, chunk] : unseen) sweep.missing.push_back(chunk->first);
  std::ranges::sort(sweep.garbage, GoesFirst);
  return sweep;
}

Sweep PlanClusterSweep(const metadata::MetadataImage& image, std::string_view image_key,
                       std::span<const Object> listing) {
  Sweep sweep;
  sweep.unpublished = !Lists(listing, image_key);
  if (sweep.unpublished) return sweep;
  std::set<GroupId> with_manifest;
  for (const Object& object : std::views::reverse(listing)) {
    const std::optional<ParsedKey> key = ParseKey(object.key);
    if (!key || key->cluster_id != image.cluster_id()) continue;
    const bool superseded = key->kind == ParsedKey::Kind::kImage
                                ? object.key < image_key
                                : key->kind == ParsedKey::Kind::kManifest && !with_manifest.insert(key->group).second;
    if (superseded || image.IsDeleted(key->group)) sweep.garbage.push_back(object.key);
  }
  std::ranges::sort(sweep.garbage, GoesFirst);
  return sweep;
}

}  // namespace chronik::archive
