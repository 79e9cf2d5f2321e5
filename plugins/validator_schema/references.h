// SPDX-License-Identifier: Apache-2.0
// Gathers a schema with its references, for the registry and the local file alike.
#pragma once

#include <functional>

#include "json.h"

namespace chronik_validator_schema {

inline constexpr size_t kSchemaBytesMax = size_t{1} << 20;

// A description is an object with "schema" and perhaps "references". This function takes an item of the references, and
// returns its description.
using DescribeReference = std::function<Json(const Json& reference)>;

// Throws BadSchema, and the exceptions of `describe`.
SchemaTexts GatherTexts(const Json& description, const DescribeReference& describe);

}  // namespace chronik_validator_schema
