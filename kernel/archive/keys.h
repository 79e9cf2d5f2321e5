// SPDX-License-Identifier: Apache-2.0
// The names of the archive's objects:
//
//   <cluster id>/metadata/image-<term>-<image version>
//   <cluster id>/metadata/lease-<term>-<epoch>
//   <cluster id>/metadata/lease-page-<page>
//   <cluster id>/partitions/<group>/manifest-<term>-<manifest version>[-tail]
//   <cluster id>/partitions/<group>/chunk-<term>-<first index>-<nonce>
//   <cluster id>/renewals/<page>/lease-<term>-<epoch>
//
// No key is ever given different content. Terms and versions have 20 digits, so the newest copy sorts last.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/archive/manifest.h"
#include "kernel/base/clock.h"

namespace chronik::archive {

// A row of a listing.
struct Object {
  std::string key;
  uint64_t bytes = 0;
  WallTime created = {};
};

std::string ClusterPrefix(std::string_view cluster_id);
std::string MetadataPrefix(std::string_view cluster_id);
std::string PartitionPrefix(std::string_view cluster_id, GroupId group);
std::string RenewalsPrefix(std::string_view cluster_id);
// Page 0 is the root, below the metadata.
std::string LeasePrefix(std::string_view cluster_id, uint64_t page = 0);
std::string LeaseKey(std::string_view cluster_id, Term term, uint64_t epoch, uint64_t page = 0);
std::string LeasePageKey(std::string_view cluster_id, uint64_t page);
std::string ImageKey(std::string_view cluster_id, Term term, uint64_t version);
std::string ManifestKey(std::string_view cluster_id, GroupId group, const Manifest& manifest);
inline constexpr const char* kTailSuffix = "-tail";
// Below the prefix of `chunk.origin`, if it has one.
std::string ChunkKey(std::string_view cluster_id, GroupId group, const Chunk& chunk);

struct ParsedKey {
  enum class Kind : uint8_t { kImage, kManifest, kChunk, kLease };
  Kind kind;
  std::string_view cluster_id;  // points into the key
  GroupId group;                // kMetaGroup for an image or a lease
  Term term;
  uint64_t number = 0;  // a version, an epoch, or the first index of a chunk
  uint64_t nonce = 0;
  uint64_t page = 0;  // of a lease
};
// Empty for an object that this release would not have written.
std::optional<ParsedKey> ParseKey(std::string_view key);

}  // namespace chronik::archive
