// SPDX-License-Identifier: Apache-2.0
// The catalog tells which store of a node holds each replica, and labels tell whether a store is still that one. Pure.
//
// Each is the checkpoint of a reserved group: the catalog in the default store, and a label in every other store. They
// are thus as durable as the logs, with any plugin. A move ends with one write of the catalog (decision 56).
//
//   label   := version:u8 id:u64 stamp:u64
//   catalog := version:u8 count:u32 store*
//   store   := name id:u64 stamp:u64 draining:u8 count:u32 (group generation:varint)* count:u32 pinned:group*
//              [count:u32 set_aside:group*]    in version 2, which is written only while some log is set aside
//   group   := varint, the difference from the one before
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "kernel/metadata/command.h"
#include "kernel/model/stores.h"

namespace chronik::stores {

inline constexpr GroupId kRecordGroup{metadata::kMaxGroupId + 2};
// The generation of a log that was kept for the node's next life. The member that opens it puts in its own.
inline constexpr uint32_t kAnyGeneration = UINT32_MAX;

// The stamp grows at each start, and once a second while the store is written: first in the store, then in the catalog.
struct Label {
  uint64_t id = 0;  // random; 0: the store has never had a label
  uint64_t stamp = 0;
  friend bool operator==(const Label&, const Label&) = default;
};

struct CatalogEntry {
  Label label;
  bool draining = false;
  // The generation of the Raft member that each log belongs to. The default store lists none, and has all other logs.
  std::map<GroupId, uint32_t> logs = {};
  std::set<GroupId> pins = {};       // the replicas that an operator wants here
  std::set<GroupId> set_aside = {};  // logs that are neither opened nor deleted
  friend bool operator==(const CatalogEntry&, const CatalogEntry&) = default;
};
using Catalog = std::map<std::string, CatalogEntry>;  // by the store's name; no two entries list the same log

Bytes EncodeLabel(const Label& label);
Result<Label> DecodeLabel(ByteView bytes);
Bytes EncodeCatalog(const Catalog& catalog);
Result<Catalog> DecodeCatalog(ByteView bytes);

// Zero for a store that is not in the catalog.
Label KnownLabel(const Catalog& catalog, const std::string& name);
// Whether the store has been written after the catalog's last knowledge of it.
inline bool IsAhead(const Label& found, const Label& known) { return found.stamp > known.stamp + 1; }

struct Verdict {
  model::StoreState state;
  std::string detail = {};
};
// Judges what has started under this name. kOnline also for a new store.
Verdict JudgeStore(const Catalog& catalog, const std::string& name, const Label& found, bool has_logs);
// The name of the store that has this label; empty if none has.
std::string OwnerOf(const Catalog& catalog, const Label& label);

}  // namespace chronik::stores
