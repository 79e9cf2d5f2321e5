// SPDX-License-Identifier: Apache-2.0
// JSON helpers of the admin endpoint.
#pragma once

#include <json/value.h>

#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::admin {

// One line.
std::string Text(const Json::Value& value);

template <class Tag>
Json::Value Number(Id<Tag, uint64_t> id) {
  return Json::UInt64(id.value);
}

Json::Value Nodes(const std::vector<NodeId>& nodes);

// Null if the body is no object.
Json::Value ParseObject(std::string_view body);

}  // namespace chronik::admin
