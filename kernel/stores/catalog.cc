// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/catalog.h"

#include <algorithm>
#include <format>

#include "kernel/base/mutation.h"
#include "kernel/base/wire.h"

namespace chronik::stores {
namespace {

constexpr uint8_t kRecordVersion = 1;
constexpr uint8_t kSetAsideVersion = 2;

void PutGroups(WireWriter& out, const std::set<GroupId>& groups) {
  out.PutCount(groups.size());
  for (uint64_t previous = 0; const GroupId group : groups)
    out.PutVarint(group.value - std::exchange(previous, group.value));
}

std::set<GroupId> TakeGroups(WireReader& in) {
  std::set<GroupId> groups;
  for (uint64_t left = in.TakeCount(in.left(), 1), group = 0; left > 0; --left)
    groups.emplace(group += in.TakeVarint());
  return groups;
}

}  // namespace

Bytes EncodeLabel(const Label& label) {
  WireWriter out;
  out.Put(kRecordVersion);
  out.Put(label.id);
  out.Put(label.stamp);
  return Bytes::Copy(out.bytes());
}

Result<Label> DecodeLabel(ByteView bytes) {
  if (bytes.empty()) return Label{};
  WireReader in(bytes);
  if (in.Take<uint8_t>() != kRecordVersion) in.Fail();
  const Label label{in.Take<uint64_t>(), in.Take<uint64_t>()};
  if (!in.done()) return Error{ErrorCode::kCorrupt, "its label is malformed"};
  return label;
}

Bytes EncodeCatalog(const Catalog& catalog) {
  WireWriter out;
  const bool sets_aside =
      std::ranges::any_of(catalog, [](const auto& store) { return !store.second.set_aside.empty(); });
  out.Put(sets_aside ? kSetAsideVersion : kRecordVersion);
  out.PutCount(catalog.size());
  for (const auto& [name, entry] : catalog) {
    out.Put(name);
    out.Put(entry.label.id);
    out.Put(entry.label.stamp);
    out.Put(static_cast<uint8_t>(entry.draining));
    out.PutCount(entry.logs.size());
    for (uint64_t previous = 0; const auto& [group, generation] : entry.logs) {
      out.PutVarint(group.value - std::exchange(previous, group.value));
      out.PutVarint(generation);
    }
    PutGroups(out, entry.pins);
    if (sets_aside) PutGroups(out, entry.set_aside);
  }
  return Bytes::Copy(out.bytes());
}

Result<Catalog> DecodeCatalog(ByteView bytes) {
  Catalog catalog;
  if (bytes.empty()) return catalog;
  WireReader in(bytes);
  const auto version = in.Take<uint8_t>();
  if (version != kRecordVersion && version != kSetAsideVersion) in.Fail();
  for (size_t stores = in.TakeCount(in.left(), 1); stores > 0; --stores) {
    CatalogEntry& entry = catalog[in.TakeString(metadata::kMaxHostBytes)];
    entry = {{in.Take<uint64_t>(), in.Take<uint64_t>()}, in.Take<uint8_t>() != 0};
    for (uint64_t left = in.TakeCount(in.left(), 2), group = 0; left > 0; --left) {
      group += in.TakeVarint();
      entry.logs[GroupId(group)] = static_cast<uint32_t>(in.TakeVarint());
    }
    entry.pins = TakeGroups(in);
    if (version == kSetAsideVersion) entry.set_aside = TakeGroups(in);
  }
  if (!in.done()) return Error{ErrorCode::kCorrupt, "the catalog of the stores is malformed"};
  std::set<GroupId> named;
  for (const auto& [name, entry] : catalog) {
    for (const auto& [group, generation] : entry.logs) {
      if (!named.insert(group).second)
        return Error{ErrorCode::kCorrupt, std::format("it names two stores for group {}", group.value)};
    }
  }
  return catalog;
}

Label KnownLabel(const Catalog& catalog, const std::string& name) {
  return catalog.contains(name) ? catalog.at(name).label : Label{};
}

std::string OwnerOf(const Catalog& catalog, const Label& label) {
  for (const auto& [name, entry] : catalog) {
    if (label.id != 0 && entry.label.id == label.id) return name;
  }
  return {};
}

Verdict JudgeStore(const Catalog& catalog, const std::string& name, const Label& found, bool has_logs) {
  using enum model::StoreState;
  const Label known = KnownLabel(catalog, name);
  const std::string owner = OwnerOf(catalog, found);
  if (owner.empty() && has_logs) return {kForeign, "it has logs of another node, or of an earlier data directory"};
  if (owner.empty() && (known.id == 0 || CHRONIK_MUTANT(empty_store_is_trusted))) return {kOnline};
  if (owner.empty()) return {kEmpty, "its directory has no data; is the disk mounted?"};
  if (owner != name) return {kForeign, "its directory is that of store '" + owner + "'"};
  if (found.stamp < known.stamp && !CHRONIK_MUTANT(old_store_is_trusted))
    return {kOld, "it is an old copy, and may lack records that it has acknowledged"};
  if (IsAhead(found, known)) return {kOld, "the data directory is an older copy than this store"};
  return {kOnline};
}

}  // namespace chronik::stores
