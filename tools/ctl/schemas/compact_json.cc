// SPDX-License-Identifier: Apache-2.0
#include "plugins/validator_schema/json.h"
#include "tools/ctl/schemas/json_view.h"

namespace chronik::ctl {

std::string CompactJson(std::string_view payload, const schemas::Walk& walk) {
  boost::system::error_code error;
  boost::json::parse(payload, error, {}, {.max_depth = schemas::kNestingMax});
  if (error) walk.Fail("is not JSON: " + error.message());
  std::string compact;
  bool in_string = false;
  bool escaped = false;
  for (const char c : payload) {
    if (in_string || !std::string_view(" \t\r\n").contains(c)) compact += c;
    if (c == '"' && !escaped) in_string = !in_string;
    escaped = c == '\\' && !escaped;
  }
  return compact;
}

}  // namespace chronik::ctl
