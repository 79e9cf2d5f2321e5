// SPDX-License-Identifier: Apache-2.0
// The stored state of one share group (KIP-932), which is a function of its records. A GroupType serves it.
#pragma once

#include <any>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kernel/groups/record.h"

namespace chronik::groups {

inline constexpr std::string_view kShareType = "share";

size_t BytesOf(const std::string& id, const ShareMemberValue& member);

struct ShareGroup {
  ShareGroupValue value;
  std::map<std::string, ShareMemberValue> members;
  size_t bytes = 0;  // of what the members sent

  std::any runtime;                       // belongs to the GroupType, and is not stored
  std::optional<int64_t> topics_version;  // the Topics::Version that `runtime` reflects; none: it is outdated

  void Apply(const ShareGroupRecord& record) { value = record.value.value_or(ShareGroupValue()); }
  void Apply(const ShareMemberRecord& record);

  bool deleted() const { return value.epoch == 0; }
  bool IsSubscribedTo(const std::string& topic) const;
  std::string_view StateName() const { return members.empty() ? "Empty" : "Stable"; }
};

}  // namespace chronik::groups
