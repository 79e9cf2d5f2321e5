// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/checkpoint.h"

#include <algorithm>
#include <cstring>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"

namespace chronik::replica {
namespace {

constexpr uint32_t kMagic = 0x504b4843;  // "CHKP"
constexpr uint32_t kVersionWithoutLocal = 2;
constexpr size_t kCrcAt = 44;
constexpr size_t kHeaderBytes = 48;
constexpr size_t kRowHeaderBytes = 12;

uint32_t Checksum(const uint8_t* checkpoint, size_t size) {
  return Crc32c({checkpoint + kHeaderBytes, size - kHeaderBytes}, Crc32c({checkpoint, kCrcAt}));
}

// Takes the next row from the front of `rest`; an invalid one: nullopt.
std::optional<raft::ConfigurationAt> TakeRow(ByteView& rest) {
  if (rest.size() < kRowHeaderBytes) return std::nullopt;
  const LogIndex index(LoadLittle<uint64_t>(rest.data()));
  const auto size = LoadLittle<uint32_t>(rest.data() + 8);
  rest = rest.subspan(kRowHeaderBytes);
  if (size > rest.size()) return std::nullopt;
  if (size == 0) return raft::ConfigurationAt{index, {}};  // of a replica that joined: it knew of none
  auto configuration = raft::DecodeConfiguration(rest.first(size));
  if (!configuration.ok()) return std::nullopt;
  rest = rest.subspan(size);
  return raft::ConfigurationAt{index, *std::move(configuration)};
}

}  // namespace

Bytes EncodeCheckpoint(const Checkpoint& checkpoint) {
  std::vector<uint8_t> rows;
  for (const raft::ConfigurationAt& row : checkpoint.configurations) {
    std::vector<uint8_t> encoded;
    if (row.configuration != raft::Configuration{}) encoded = raft::EncodeConfiguration(row.configuration);
    const size_t at = rows.size();
    rows.resize(at + kRowHeaderBytes);
    StoreLittle(rows.data() + at, row.index.value);
    StoreLittle(rows.data() + at + 8, static_cast<uint32_t>(encoded.size()));
    rows.insert(rows.end(), encoded.begin(), encoded.end());
  }
  uint8_t* out = nullptr;
  Bytes bytes = Bytes::Allocate(kHeaderBytes + rows.size() + checkpoint.state.size() + checkpoint.local.size(), &out);
  StoreLittle(out, kMagic);
  StoreLittle(out + 4, checkpoint.local.empty() ? kVersionWithoutLocal : kCheckpointVersion);
  StoreLittle(out + 8, checkpoint.applied.index.value);
  StoreLittle(out + 16, checkpoint.applied.term.value);
  StoreLittle(out + 24, checkpoint.next_offset.value);
  StoreLittle(out + 32, static_cast<uint32_t>(checkpoint.pulled));
  StoreLittle(out + 36, static_cast<uint32_t>(checkpoint.configurations.size()));
  StoreLittle(out + 40, static_cast<uint32_t>(checkpoint.state.size()));
  if (!rows.empty()) std::memcpy(out + kHeaderBytes, rows.data(), rows.size());
  if (!checkpoint.state.empty())
    std::memcpy(out + kHeaderBytes + rows.size(), checkpoint.state.data(), checkpoint.state.size());
  std::ranges::copy(checkpoint.local.view(), out + bytes.size() - checkpoint.local.size());
  StoreLittle(out + kCrcAt, Checksum(out, bytes.size()));
  return bytes;
}

Result<Checkpoint> DecodeCheckpoint(const Bytes& bytes) {
  const Error broken{ErrorCode::kCorrupt, "a checkpoint is damaged"};
  const uint8_t* in = bytes.data();
  if (bytes.size() < kHeaderBytes || LoadLittle<uint32_t>(in) != kMagic) return broken;
  const auto version = LoadLittle<uint32_t>(in + 4);
  if (version < kVersionWithoutLocal || version > kCheckpointVersion) {
    return Error{ErrorCode::kUnsupportedVersion, "a checkpoint of version " + std::to_string(version) +
                                                     "; this chronik reads version " +
                                                     std::to_string(kCheckpointVersion)};
  }
  if (Checksum(in, bytes.size()) != LoadLittle<uint32_t>(in + kCrcAt)) return broken;
  Checkpoint out;
  out.applied = {LogIndex(LoadLittle<uint64_t>(in + 8)), Term(LoadLittle<uint64_t>(in + 16))};
  out.next_offset = Offset(LoadLittle<int64_t>(in + 24));
  out.pulled = LoadLittle<uint32_t>(in + 32) != 0;
  ByteView rest = bytes.view().subspan(kHeaderBytes);
  for (auto rows = LoadLittle<uint32_t>(in + 36); rows > 0; --rows) {
    auto row = TakeRow(rest);
    if (!row || (!out.configurations.empty() && row->index <= out.configurations.back().index)) return broken;
    out.configurations.push_back(*std::move(row));
  }
  const size_t state_bytes = LoadLittle<uint32_t>(in + 40);
  if (version == kVersionWithoutLocal ? rest.size() != state_bytes : rest.size() <= state_bytes) return broken;
  out.state = bytes.Slice(bytes.size() - rest.size(), state_bytes);
  out.local = Bytes::Copy(rest.subspan(state_bytes));
  return out;
}

// No sound log is refused. A beginning is cut off (TruncateNow), or skipped for a snapshot (InstallPulled), only once
// the store said that a checkpoint of what follows from it is durable, so a crash in between leaves the checkpoint and
// too long a log. Every release that cuts logs off did so, and a store drops a checkpoint only for a newer one or with
// all of its group.
Result<std::optional<Checkpoint>> CheckpointOf(const log::OpenedGroup& opened) {
  if (opened.checkpoint_damage) return *opened.checkpoint_damage;
  if (opened.checkpoint.empty()) {
    if (opened.bounds.previous.index == LogIndex{}) return std::optional<Checkpoint>();
    return Error{ErrorCode::kCorrupt, "its log begins at entry " + std::to_string(opened.bounds.first_index.value) +
                                          ", and the checkpoint of what was before is missing"};
  }
  auto checkpoint = DecodeCheckpoint(opened.checkpoint);
  if (!checkpoint.ok()) return checkpoint.error();
  return std::optional(*std::move(checkpoint));
}

}  // namespace chronik::replica
