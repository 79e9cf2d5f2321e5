// SPDX-License-Identifier: Apache-2.0
// Parses the local file of schemas, which README.md describes.
#pragma once

#include <map>
#include <string>

#include "schema.h"

namespace chronik_validator_schema {

using NamedSchemas = std::map<std::string, SchemaPtr>;

// Throws BadSchema if any schema of the file cannot be checked.
NamedSchemas ParseSchemasFile(const std::string& text);

}  // namespace chronik_validator_schema
