// SPDX-License-Identifier: Apache-2.0
// Parses a topic's validator.argument, such as "key,value=orders-*".
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace chronik_validator_schema {

// The key or the value of a topic's records.
struct Part {
  bool is_key = false;
  bool from_file = false;
  std::string name = {};  // a schema of the file, or a subject
};

// Throws std::invalid_argument.
std::vector<Part> ParseArgument(std::string_view topic, std::string_view argument);

}  // namespace chronik_validator_schema
