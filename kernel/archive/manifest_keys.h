// SPDX-License-Identifier: Apache-2.0
// Picks the objects that make up a partition's newest manifest from a listing.
#pragma once

#include <string>

#include "kernel/archive/keys.h"

namespace chronik::archive {

struct ManifestKeys {
  // Takes the keys in ascending order.
  void Add(const std::string& key) {
    const auto parsed = ParseKey(key);
    if (!parsed || parsed->term < floor) return;
    any = key;
    if (parsed->kind != ParsedKey::Kind::kManifest || key == whole + kTailSuffix) return;
    tail.clear();
    (key.ends_with(kTailSuffix) ? tail : whole) = key;
  }

  Term floor = {};       // earlier objects are ignored
  std::string any = {};  // empty: the partition has not been archived
  std::string whole = {};
  std::string tail = {};  // continues `whole`, unless it is empty
};

}  // namespace chronik::archive
