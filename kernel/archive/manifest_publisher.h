// SPDX-License-Identifier: Apache-2.0
// Decides how a leader copies its manifest to the sink. A long one is published as a tail: the chunks that have changed
// since the last whole copy, its base. A new base is written once the tails have cost as much as one, so a manifest of
// n chunks costs about the square root of 2n descriptions for each change.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "kernel/archive/keys.h"
#include "kernel/archive/manifest.h"

namespace chronik::archive {

class ManifestPublisher {
 public:
  struct Copy {
    std::string key;
    Bytes bytes;
  };

  // `inherited` is the key of the predecessor's copy, if there may be one.
  explicit ManifestPublisher(std::string inherited) : latest_(std::move(inherited)) {}

  // The key of the base that the latest copy needs; empty if that is whole.
  std::string needed_base() const { return latest_ != base_ ? base_ : ""; }

  void OnCommitted(const Change& change) {
    if (change.chunk) changed_from_ = std::min(changed_from_, change.chunk->first);
  }
  // The sink lacks the latest copy or its base.
  void OnLost() { base_.clear(); }

  // `key` is the manifest's own. One with at most `whole_chunks` is always copied whole.
  Copy Next(const Manifest& manifest, const std::string& key, size_t whole_chunks) const {
    const size_t count = manifest.chunks.size();
    if (base_.empty() || count <= whole_chunks || tail_chunks_ + Changed(manifest) >= count)
      return {key, EncodeManifest(manifest)};
    return {key + kTailSuffix, EncodeTail(manifest, Changed(manifest), base_version_)};
  }

  // Returns the keys that the copy has replaced.
  std::vector<std::string> OnPublished(const Manifest& manifest, const std::string& key) {
    std::vector<std::string> replaced = {needed_base(), std::exchange(latest_, key)};
    if (key.ends_with(kTailSuffix)) {
      tail_chunks_ += Changed(manifest) + 1;
    } else {
      base_ = key;
      base_version_ = manifest.version;
      changed_from_ = manifest.end.index + 1;
      tail_chunks_ = 0;
    }
    std::erase_if(replaced, [&](const std::string& old) { return old.empty() || old == key || old == base_; });
    return replaced;
  }

 private:
  size_t Changed(const Manifest& manifest) const {
    return manifest.chunks.end() - std::ranges::lower_bound(manifest.chunks, changed_from_, {}, &Chunk::last);
  }

  std::string latest_;
  std::string base_;  // empty until this leader has written one
  uint64_t base_version_ = 0;
  LogIndex changed_from_;
  size_t tail_chunks_ = 0;  // written since the base
};

}  // namespace chronik::archive
