// SPDX-License-Identifier: Apache-2.0
// Turns an operator's requests about a link into commands for the metadata. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kernel/metadata/image.h"
#include "kernel/metadata/link.h"

namespace chronik::link {

inline constexpr size_t kLinksMax = 16;  // each has threads and connections

struct Operation {
  enum class Kind : uint8_t { kPause, kResume, kPromote, kDelete };
  Kind kind = Kind::kPause;
  std::string link;
  std::vector<std::string> topics = {};          // to promote (none: the whole link), or to copy again
  bool accept_loss = false;                      // with kResume: of the records that the link keeps
  std::optional<int64_t> bytes_per_second = {};  // to resume with
};

// The checks that need no source.
Status CheckLinkSettings(const metadata::Link& link);
Status CheckNewLink(const metadata::Link& link, const metadata::MetadataImage& image);

Result<metadata::Link> LinkToUpdate(const std::string& name, const metadata::MetadataImage& image);
Result<std::vector<metadata::Command>> PlanOperation(const Operation& operation, const metadata::MetadataImage& image);

}  // namespace chronik::link
