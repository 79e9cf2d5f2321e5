// SPDX-License-Identifier: Apache-2.0
// The result of looking for a record's schema.
#pragma once

#include <string>
#include <string_view>

#include "schema.h"

namespace chronik_validator_schema {

// A schema id is kept as serializers write it: 0 and a number of 4 bytes, or 1 and a GUID of 16. Returns the id that
// `bytes` start with, or an empty view.
inline std::string_view LeadingSchemaId(std::string_view bytes) {
  const size_t size = bytes.starts_with('\0') ? 5 : bytes.starts_with('\1') ? 17 : 0;
  return bytes.substr(0, size <= bytes.size() ? size : 0);
}

struct Lookup {
  enum Outcome { kUndecided, kRejected, kFound };

  Outcome outcome = kUndecided;
  std::string reason = {};  // unless it is found
  SchemaPtr schema = {};
  size_t text_bytes = 0;
};

}  // namespace chronik_validator_schema
