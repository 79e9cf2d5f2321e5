// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/keys.h"

#include <format>

#include "kernel/archive/key_text.h"

namespace chronik::archive {

std::string ClusterPrefix(std::string_view cluster_id) { return std::string(cluster_id) + "/"; }

std::string MetadataPrefix(std::string_view cluster_id) { return ClusterPrefix(cluster_id) + "metadata/"; }

std::string PartitionPrefix(std::string_view cluster_id, GroupId group) {
  return std::format("{}partitions/{}/", ClusterPrefix(cluster_id), group.value);
}

std::string RenewalsPrefix(std::string_view cluster_id) { return ClusterPrefix(cluster_id) + "renewals/"; }

std::string LeasePrefix(std::string_view cluster_id, uint64_t page) {
  return (page == 0 ? MetadataPrefix(cluster_id) : RenewalsPrefix(cluster_id) + Padded(page) + "/") + "lease-";
}

std::string LeaseKey(std::string_view cluster_id, Term term, uint64_t epoch, uint64_t page) {
  return LeasePrefix(cluster_id, page) + Padded(term.value) + "-" + Padded(epoch);
}

std::string LeasePageKey(std::string_view cluster_id, uint64_t page) {
  return LeasePrefix(cluster_id) + "page-" + Padded(page);
}

std::string ImageKey(std::string_view cluster_id, Term term, uint64_t version) {
  return MetadataPrefix(cluster_id) + "image-" + Padded(term.value) + "-" + Padded(version);
}

std::string ManifestKey(std::string_view cluster_id, GroupId group, const Manifest& manifest) {
  return PartitionPrefix(cluster_id, group) + "manifest-" + Padded(manifest.term.value) + "-" +
         Padded(manifest.version);
}

std::string ChunkKey(std::string_view cluster_id, GroupId group, const Chunk& chunk) {
  return std::format("{}chunk-{}-{}-{}", PartitionPrefix(chunk.origin.empty() ? cluster_id : chunk.origin, group),
                     Padded(chunk.uploaded_in.value), Padded(chunk.first.value), chunk.nonce);
}

std::optional<ParsedKey> ParseKey(std::string_view key) {
  ParsedKey parsed{ParsedKey::Kind::kImage, key.substr(0, key.find('/')), kMetaGroup, {}};
  key.remove_prefix(parsed.cluster_id.size());
  if (Consume(key, "/metadata/lease-")) {
    parsed.kind = ParsedKey::Kind::kLease;
    if (Consume(key, "page-"))
      return ConsumeNumber(key, parsed.page) && key.empty() ? std::optional(parsed) : std::nullopt;
  } else if (Consume(key, "/renewals/")) {
    parsed.kind = ParsedKey::Kind::kLease;
    if (!ConsumeNumber(key, parsed.page) || !Consume(key, "/lease-")) return std::nullopt;
  } else if (!Consume(key, "/metadata/image-")) {
    if (!Consume(key, "/partitions/") || !ConsumeNumber(key, parsed.group.value)) return std::nullopt;
    parsed.kind = Consume(key, "/chunk-") ? ParsedKey::Kind::kChunk : ParsedKey::Kind::kManifest;
    if (parsed.kind == ParsedKey::Kind::kManifest && !Consume(key, "/manifest-")) return std::nullopt;
  }
  if (!ConsumeNumber(key, parsed.term.value) || !Consume(key, "-") || !ConsumeNumber(key, parsed.number))
    return std::nullopt;
  if (parsed.kind == ParsedKey::Kind::kChunk && !(Consume(key, "-") && ConsumeNumber(key, parsed.nonce)))
    return std::nullopt;
  if (parsed.kind == ParsedKey::Kind::kManifest) Consume(key, kTailSuffix);
  return key.empty() ? std::optional(parsed) : std::nullopt;
}

}  // namespace chronik::archive
