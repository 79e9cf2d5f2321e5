// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/named_body.h"

#include <algorithm>
#include <functional>

namespace chronik::admin {

Result<Json::Value> ParseNamedBody(const Request& request, BodyFields fields) {
  const Json::Value body = ParseObject(request.body);
  if (!body["name"].isString())
    return Error{ErrorCode::kInvalidArgument, R"(the body must be an object with a "name")"};
  fields["name"] = Json::stringValue;
  for (const std::string& key : body.getMemberNames()) {
    const Json::Value& value = body[key];
    if (!fields.contains(key) || fields[key] != value.type() || (value.isInt64() && value.asInt64() < 0) ||
        !std::all_of(value.begin(), value.end(), std::mem_fn(&Json::Value::isString)))
      return Error{ErrorCode::kInvalidArgument, "\"" + key + "\" is unknown here, or has a wrong value"};
  }
  return body;
}

}  // namespace chronik::admin
