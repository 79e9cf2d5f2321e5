// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/identity.h"

#include <cerrno>
#include <string>
#include <vector>

#include "kernel/base/wire.h"

namespace chronik::sim::brokers {
namespace {

using chronik_log_wal::FilePtr;
using chronik_log_wal::FileSystem;

constexpr char kDirectory[] = "/data";
constexpr char kPath[] = "/data/identity";
constexpr char kFresh[] = "/data/identity.new";

Error Failed(int error) { return {ErrorCode::kStorage, "identity: errno " + std::to_string(error)}; }

void PutStamps(WireWriter& out, const model::Stamps& stamps) {
  out.Put(stamps.own.count);
  out.PutCount(stamps.own.runs.size());
  for (const model::Stamp& first : stamps.own.runs) {
    for (const uint64_t number : {first.run, first.count}) out.Put(number);
  }
  out.PutCount(stamps.witnessed.size());
  for (const auto& [node, seen] : stamps.witnessed) {
    for (const uint64_t number : {node.value, seen.incarnation, seen.stamp.run, seen.stamp.count}) out.Put(number);
  }
  out.Put(stamps.exposed_by);
}

model::Stamps TakeStamps(WireReader& in) {
  model::Stamps stamps;
  stamps.own.count = in.Take<uint64_t>();
  for (auto left = in.Take<uint32_t>(); left > 0 && in.ok(); --left)
    stamps.own.runs.push_back({in.Take<uint64_t>(), in.Take<uint64_t>()});
  for (auto left = in.Take<uint32_t>(); left > 0 && in.ok(); --left) {
    const auto node = in.TakeId<NodeId>();
    stamps.witnessed[node] = {in.Take<uint64_t>(), {in.Take<uint64_t>(), in.Take<uint64_t>()}};
  }
  stamps.exposed_by = in.TakeId<NodeId>();
  return stamps;
}

std::vector<uint8_t> Encode(const model::Life& life) {
  WireWriter out;
  out.Put(life.incarnation);
  out.Put(static_cast<uint8_t>(life.generation ? 1 : 0));
  out.Put(life.generation.value_or(0));
  out.Put(static_cast<uint8_t>(life.established));
  out.PutCount(life.founders.size());
  for (const NodeId node : life.founders) out.Put(node);
  out.Put(life.cluster_id);
  out.PutCount(life.cofounders.size());
  for (const auto& [node, incarnation] : life.cofounders) {
    out.Put(node);
    out.Put(incarnation);
  }
  out.Put(life.cluster_version);
  PutStamps(out, life.stamps);
  out.Put(life.sink_epoch);
  out.Put(static_cast<uint8_t>(life.copied));
  return {out.bytes().begin(), out.bytes().end()};
}

Result<model::Life> Decode(ByteView bytes) {
  WireReader in(bytes);
  model::Life life;
  life.incarnation = in.Take<uint64_t>();
  const bool generation = in.Take<uint8_t>() != 0;
  const auto number = in.Take<uint32_t>();
  if (generation) life.generation = number;
  life.established = in.Take<uint8_t>() != 0;
  const auto founders = in.Take<uint32_t>();
  for (uint32_t i = 0; i < founders && in.ok(); ++i) life.founders.emplace_back(in.Take<uint64_t>());
  life.cluster_id = in.TakeString(UINT8_MAX);
  for (auto left = in.Take<uint32_t>(); left > 0 && in.ok(); --left) {
    const auto node = in.TakeId<NodeId>();
    life.cofounders[node] = in.Take<uint64_t>();
  }
  life.cluster_version = in.Take<metadata::ClusterVersion>();
  life.stamps = TakeStamps(in);
  life.sink_epoch = in.Take<uint64_t>();
  life.copied = in.Take<uint8_t>() != 0;
  if (!in.done()) return Error{ErrorCode::kCorrupt, "identity: a damaged file"};
  return life;
}

}  // namespace

Result<model::Life> ReadOrMakeLife(FileSystem& files, uint64_t fresh_incarnation) {
  FilePtr file;
  const int opened = files.Open(kPath, false, &file);
  if (opened == ENOENT) {
    const model::Life made{fresh_incarnation, std::nullopt, {}, false};
    CHRONIK_RETURN_IF_ERROR(WriteLife(files, made));
    return made;
  }
  if (opened != 0) return Failed(opened);
  uint64_t size = 0;
  if (const int error = file->Size(&size)) return Failed(error);
  std::vector<uint8_t> bytes(size);
  if (const int error = file->ReadAt(0, bytes.data(), bytes.size())) return Failed(error);
  return Decode(bytes);
}

Status WriteLife(FileSystem& files, const model::Life& life) {
  const std::vector<uint8_t> bytes = Encode(life);
  FilePtr file;
  if (const int error = files.Open(kFresh, true, &file)) return Failed(error);
  if (const int error = file->Truncate(0)) return Failed(error);
  if (const int error = file->WriteAt(0, bytes.data(), bytes.size())) return Failed(error);
  if (const int error = file->SyncData()) return Failed(error);
  if (const int error = files.Rename(kFresh, kPath)) return Failed(error);
  if (const int error = files.SyncDirectory(kDirectory)) return Failed(error);
  return {};
}

}  // namespace chronik::sim::brokers
