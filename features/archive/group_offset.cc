// SPDX-License-Identifier: Apache-2.0
#include "features/archive/group_offset.h"

#include <format>
#include <optional>

#include "kernel/security/crypto.h"

namespace chronik::undelete {
namespace {

constexpr const char* kOffsetsConfigPrefix = "restore.offsets.";
constexpr size_t kOffsetsConfigsMax = 16;

std::string OffsetsConfig(size_t part) { return kOffsetsConfigPrefix + std::to_string(part); }

}  // namespace

void PutGroupOffsets(WireWriter& out, const GroupOffsets& offsets) {
  out.PutCount(offsets.size());
  for (const GroupOffset& one : offsets) {
    out.Put(one.group);
    out.Put(static_cast<uint8_t>(one.share));
    out.Put(one.partition);
    out.Put(one.offset);
    out.Put(one.metadata);
  }
}

GroupOffsets TakeGroupOffsets(WireReader& in) {
  GroupOffsets offsets(in.TakeCount(in.left(), sizeof(Offset)));
  for (GroupOffset& one : offsets) {
    one = {in.TakeString(in.left()), in.Take<uint8_t>() != 0, in.TakeId<PartitionId>(), in.TakeId<Offset>(),
           in.TakeString(in.left())};
  }
  return offsets;
}

Result<metadata::ConfigMap> ConfigsOf(const GroupOffsets& offsets) {
  metadata::ConfigMap configs;
  if (offsets.empty()) return configs;
  WireWriter out;
  PutGroupOffsets(out, offsets);
  const std::string text = security::EncodeBase64(AsText(out.bytes()));
  if (text.size() > kOffsetsConfigsMax * metadata::kMaxConfigValueBytes)
    return Error{ErrorCode::kInvalidConfig, std::format("its {} group offsets are too many to keep", offsets.size())};
  for (size_t part = 0; part * metadata::kMaxConfigValueBytes < text.size(); ++part)
    configs[OffsetsConfig(part)] = text.substr(part * metadata::kMaxConfigValueBytes, metadata::kMaxConfigValueBytes);
  return configs;
}

GroupOffsets GroupOffsetsIn(const metadata::ConfigMap& configs) {
  std::string text;
  for (size_t part = 0; configs.contains(OffsetsConfig(part)); ++part) text += configs.at(OffsetsConfig(part));
  const std::string bytes = security::DecodeBase64(text).value_or("");
  WireReader in(AsBytes(bytes));
  GroupOffsets offsets = TakeGroupOffsets(in);
  if (!in.done()) offsets.clear();
  return offsets;
}

bool IsGroupOffsetsConfig(const std::string& name) { return name.starts_with(kOffsetsConfigPrefix); }

}  // namespace chronik::undelete
