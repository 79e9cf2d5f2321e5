// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/manifest.h"

#include <algorithm>
#include <format>
#include <string>
#include <utility>

#include "kernel/base/crc32c.h"

namespace chronik::archive {
namespace {

constexpr uint8_t kManifestFormat = 1;
constexpr uint32_t kManifestMagic = 0x4d414843;  // "CHAM"
constexpr uint32_t kTailMagic = 0x54414843;      // "CHAT"
constexpr size_t kChunkBytesMin = 31;

bool IsGap(const Chunk& a, const Chunk& b) {
  return b.first != a.last + 1 || b.base_offset != a.next_offset || b.first_term < a.last_term;
}

bool IsContiguous(const Manifest& manifest) {
  const std::vector<Chunk>& chunks = manifest.chunks;
  if (chunks.empty()) return manifest.start == manifest.end.offset;
  return chunks.front().base_offset <= manifest.start && manifest.start < chunks.front().next_offset &&
         manifest.end == Position{chunks.back().last, chunks.back().last_term, chunks.back().next_offset} &&
         std::ranges::adjacent_find(chunks, IsGap) == chunks.end();
}

void PutPosition(WireWriter& out, const Position& position) {
  out.PutVarint(position.index.value);
  out.PutVarint(position.term.value);
  out.PutVarint(static_cast<uint64_t>(position.offset.value));
}

Position TakePosition(WireReader& in) { return {LogIndex(in.TakeVarint()), Term(in.TakeVarint()), TakeOffset(in)}; }

Status TakeFormat(WireReader& in, const std::string& what) {
  const auto format = in.Take<uint8_t>();
  if (!in.ok() || format == kManifestFormat) return {};
  return Error{ErrorCode::kUnsupportedVersion,
               std::format("{} has format {}; this release reads format {}", what, format, kManifestFormat)};
}

}  // namespace

bool Manifest::Apply(const Change& change, Term committed_in) {
  if (change.expected_version != version) return false;
  // An append depends only on the last chunk, so it does not copy the others.
  if (chunks.size() > 1 && chunks.size() < kChunksMax && change.start <= start && change.chunk &&
      change.chunk->first > end.index) {
    const Chunk& added = *change.chunk;
    if (IsGap(chunks.back(), added) || change.end != Position{added.last, added.last_term, added.next_offset})
      return false;
    chunks.push_back(added);
    end = change.end;
    term = committed_in;
    ++version;
    return true;
  }
  Manifest next{version + 1, committed_in, std::max(start, change.start),
                change.end.index > end.index ? change.end : end, chunks};
  if (const std::optional<Chunk>& added = change.chunk) {
    std::erase_if(next.chunks, [&](const Chunk& old) { return old.first <= added->last && added->first <= old.last; });
    next.chunks.insert(std::ranges::upper_bound(next.chunks, added->first, {}, &Chunk::first), *added);
  }
  next.chunks.erase(next.chunks.begin(), std::ranges::upper_bound(next.chunks, next.start, {}, &Chunk::next_offset));
  if (next.chunks.size() > kChunksMax || !IsContiguous(next)) return false;
  *this = std::move(next);
  return true;
}

void Manifest::TruncateAfter(LogIndex last) {
  if (end.index <= last) return;
  chunks.erase(std::ranges::upper_bound(chunks, last, {}, &Chunk::last), chunks.end());
  end = chunks.empty() ? Position{} : Position{chunks.back().last, chunks.back().last_term, chunks.back().next_offset};
  if (chunks.empty()) start = Offset(0);
}

const Chunk* Manifest::FindByIndex(LogIndex index) const {
  const auto found = std::ranges::lower_bound(chunks, index, {}, &Chunk::last);
  return found != chunks.end() && found->first <= index ? &*found : nullptr;
}

bool Manifest::HasCompactableFrom(LogIndex index) const {
  return std::ranges::any_of(std::ranges::lower_bound(chunks, index, {}, &Chunk::last), chunks.end(),
                             &Chunk::compactable);
}

std::span<const Chunk> Manifest::From(Offset offset) const {
  return {std::ranges::upper_bound(chunks, offset, {}, &Chunk::next_offset), chunks.end()};
}

Bytes EncodeChange(const Change& change) {
  WireWriter out;
  out.Put(kManifestFormat);
  out.PutVarint(change.expected_version);
  out.PutVarint(static_cast<uint64_t>(change.start.value));
  PutPosition(out, change.end);
  if (change.chunk) PutChunk(out, *change.chunk);
  return Bytes::Copy(out.bytes());
}

Result<Change> DecodeChange(ByteView bytes) {
  WireReader in(bytes);
  CHRONIK_RETURN_IF_ERROR(TakeFormat(in, "an archive entry"));
  Change change{in.TakeVarint(), TakeOffset(in), TakePosition(in), std::nullopt};
  if (in.ok() && in.left() > 0) change.chunk = TakeChunk(in);
  if (!in.done()) return Error{ErrorCode::kCorrupt, "an archive entry is malformed"};
  return change;
}

namespace {

Bytes EncodeWith(uint32_t magic, const Manifest& manifest, std::span<const Chunk> chunks, uint64_t base_version = 0) {
  WireWriter out;
  out.Put(magic);
  out.Put(kManifestFormat);
  out.PutVarint(manifest.version);
  out.PutVarint(manifest.term.value);
  out.PutVarint(static_cast<uint64_t>(manifest.start.value));
  PutPosition(out, manifest.end);
  out.PutCount(chunks.size());
  for (const Chunk& chunk : chunks) PutChunk(out, chunk);
  if (magic == kTailMagic) out.PutVarint(base_version);
  out.Put(Crc32c(out.bytes()));
  return Bytes::Copy(out.bytes());
}

// With a base, the bytes are those of a tail.
Result<Manifest> DecodeWith(ByteView bytes, const Manifest* base) {
  const Error damaged{ErrorCode::kCorrupt, "the manifest is damaged"};
  if (bytes.size() < sizeof(uint32_t)) return damaged;
  const ByteView body = bytes.first(bytes.size() - sizeof(uint32_t));
  WireReader in(body);
  if (Crc32c(body) != LoadLittle<uint32_t>(bytes.data() + body.size()) ||
      in.Take<uint32_t>() != (base != nullptr ? kTailMagic : kManifestMagic))
    return damaged;
  CHRONIK_RETURN_IF_ERROR(TakeFormat(in, "the manifest"));
  Manifest manifest{in.TakeVarint(), Term(in.TakeVarint()), TakeOffset(in), TakePosition(in), {}};
  for (size_t left = in.TakeCount(kChunksMax, kChunkBytesMin); left > 0 && in.ok(); --left)
    manifest.chunks.push_back(TakeChunk(in));
  if (base != nullptr && in.ok()) {
    if (in.TakeVarint() > base->version)
      return Error{ErrorCode::kNotFound, "the manifest that its tail continues is missing"};
    const std::span<const Chunk> kept = base->From(manifest.start);
    const LogIndex changed = manifest.chunks.empty() ? manifest.end.index + 1 : manifest.chunks.front().first;
    manifest.chunks.insert(manifest.chunks.begin(), kept.begin(),
                           std::ranges::lower_bound(kept, changed, {}, &Chunk::last));
  }
  if (!in.done() || !IsContiguous(manifest)) return damaged;
  return manifest;
}

}  // namespace

Bytes EncodeManifest(const Manifest& manifest) { return EncodeWith(kManifestMagic, manifest, manifest.chunks); }

Bytes EncodeTail(const Manifest& manifest, size_t chunks, uint64_t base_version) {
  return EncodeWith(kTailMagic, manifest, std::span(manifest.chunks).last(chunks), base_version);
}

Result<Manifest> DecodeManifest(ByteView bytes) { return DecodeWith(bytes, nullptr); }

Result<Manifest> DecodeTail(ByteView bytes, const Manifest& base) { return DecodeWith(bytes, &base); }

}  // namespace chronik::archive
