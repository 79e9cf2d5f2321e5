// SPDX-License-Identifier: Apache-2.0
// Compares a listing of the sink with the replicated state, to find what can be deleted and what is missing.
// Listings ascend by key.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/archive/keys.h"
#include "kernel/metadata/image.h"

namespace chronik::archive {

struct Sweep {
  // The current manifest or image is not in the sink. Nothing is garbage then, because an older one may name it.
  bool unpublished = false;
  std::vector<std::string> garbage;  // in the order of deletion: a manifest precedes its chunks
  std::vector<LogIndex> missing;     // the first indexes of chunks that are absent or have the wrong size
};

// For the leader of `term`, once it has applied all earlier terms and while it has no change in flight. No later change
// can then name an object of that term or before. Objects of later terms belong to a successor, and stay.
Sweep PlanPartitionSweep(std::string_view cluster_id, GroupId group, const Manifest& manifest, Term term,
                         std::span<const Object> listing);

// Finds the objects of deleted partitions, the images before `image_key`, under which `image` was published, and the
// manifests that a repeated put has brought back after their successor was published.
Sweep PlanClusterSweep(const metadata::MetadataImage& image, std::string_view image_key,
                       std::span<const Object> listing);

}  // namespace chronik::archive
