// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sweep.h"

#include <algorithm>
#include "kernel/base/mutation.h"

namespace chronik::archive {
namespace {

// Takes the place of a named chunk's size once it has been listed. No chunk is empty.
constexpr uint64_t kListed = 0;

// The key begins with the chunk's origin, which comes from the sink and may hold any character.
LogIndex FirstIndexIn(std::string_view chunk_key) {
  return LogIndex(ParseKey(chunk_key.substr(chunk_key.rfind("/partitions/")))->number);
}

}  // namespace

PartitionSweep::PartitionSweep(std::string cluster_id, GroupId group, const Manifest& manifest, Leader leader)
    : cluster_id_(std::move(cluster_id)),
      group_(group),
      leader_(std::move(leader)),
      manifest_key_(ManifestKey(cluster_id_, group, manifest)),
      version_(manifest.version),
      manifest_is_old_(IsRecoveryBetween(manifest.term, leader_.term)) {
  sweep_.unpublished = manifest.version > 0;
  if (!manifest.chunks.empty()) front_ = manifest.chunks.front();
  for (const Chunk& chunk : manifest.chunks) {
    if (chunk.origin.empty() || leader_.lists_origins)
      unseen_.emplace(ChunkKey(cluster_id_, group, chunk), chunk.object_bytes);
  }
}

bool PartitionSweep::IsBeforeStart(const ParsedKey& chunk) const {
  return front_ && chunk.number < front_->first.value;
}

// The branches have in common what precedes a named chunk from before the fork, unless it was merged with
// later records.
bool PartitionSweep::IsOfThisBranch(const ParsedKey& chunk) const {
  if (chunk.number > leader_.applied.value) return false;
  if (!IsRecoveryBetween(chunk.term, leader_.term) || leader_.dropped.contains(chunk.nonce)) return true;
  return !leader_.compacted && !IsMerged(chunk.nonce) && IsBeforeStart(chunk) &&
         !IsRecoveryBetween(chunk.term, front_->uploaded_in);
}

void PartitionSweep::Add(const Object& object) {
  const std::optional<ParsedKey> key = ParseKey(object.key);
  if (!key || key->group != group_) return;
  const bool own = key->cluster_id == cluster_id_;
  if (own) sweep_.outdated = manifest_is_old_;
  const bool is_chunk = key->kind == ParsedKey::Kind::kChunk;
  const bool is_own_tail = !is_chunk && object.key == manifest_key_ + kTailSuffix;
  if (is_chunk && !unseen_.contains(object.key))
    sweep_.first_unnamed = std::min(sweep_.first_unnamed, LogIndex(key->number));
  const bool unreached = !is_chunk && !is_own_tail && (key->number >= version_ || object.key > manifest_key_);
  if (const auto named = unseen_.find(object.key); named != unseen_.end()) {
    // The key stays, because a listing that repeats it must not make it garbage.
    if (named->second == object.bytes) named->second = kListed;
  } else if (!own) {
    return;
  } else if (object.key == leader_.manifest_base) {
    has_base_ = true;
  } else if (object.key == manifest_key_ || (is_own_tail && has_base_)) {
    sweep_.unpublished = false;
  } else if (unreached && !IsRecoveryBetween(key->term, leader_.term)) {
    sweep_.foreign_manifest = object.key;
  } else if (is_chunk && !IsOfThisBranch(*key) && !CHRONIK_MUTANT(abandoned_chunks_are_garbage)) {
    if (sweep_.set_aside.size() < kChunksMax) sweep_.set_aside.push_back(object);
  } else if (key->term <= leader_.term && sweep_.garbage.size() < kGarbageMax) {
    sweep_.garbage.push_back(object.key);
  }
}

// A chunk that a missing one has replaced, or was merged into, may be the last copy. And the tier of a member that lags
// is still in the replaced chunks, which a forced recovery or a failover would go on with.
bool PartitionSweep::MayBeNeeded(const ParsedKey& unnamed) const {
  if (unnamed.kind != ParsedKey::Kind::kChunk) return false;
  if (!unseen_.empty()) return !IsBeforeStart(unnamed) || IsMerged(unnamed.nonce);
  return leader_.member_lags && !IsBeforeStart(unnamed) && unnamed.number <= leader_.lagging_end.value &&
         !leader_.unknown_to_lagging.contains(unnamed.nonce);
}

Sweep PartitionSweep::Finish() {
  if (!sweep_.foreign_manifest.empty()) return {.foreign_manifest = std::move(sweep_.foreign_manifest)};
  std::erase_if(unseen_, [](const auto& named) { return named.second == kListed; });
  for (const auto& [key, bytes] : unseen_) sweep_.missing.push_back(FirstIndexIn(key));
  if (sweep_.unpublished || sweep_.outdated) sweep_.garbage.clear();
  std::erase_if(sweep_.garbage, [this](const std::string& name) { return MayBeNeeded(*ParseKey(name)); });
  return std::move(sweep_);
}

}  // namespace chronik::archive
