// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/service_response.h"

#include <memory>

#include "plugins/sink_common/xml.h"

namespace chronik_sink_common {

Json::Value ParseJsonObject(const std::string& text) {
  const std::unique_ptr<Json::CharReader> reader(Json::CharReaderBuilder().newCharReader());
  Json::Value root;
  try {
    if (reader->parse(text.data(), text.data() + text.size(), &root, nullptr) && root.isObject()) return root;
  } catch (const Json::Exception&) {
    return {Json::objectValue};  // nested too deeply
  }
  return {Json::objectValue};
}

std::string StringMember(const Json::Value& object, const char* name) {
  return object[name].isString() ? object[name].asString() : "";
}

ServiceError ParseServiceError(const std::string& body) {
  const Json::Value root = ParseJsonObject(body);
  if (root.empty()) return {ElementText(body, "Code"), ElementText(body, "Message")};
  if (root["error"].isString()) return {StringMember(root, "error"), StringMember(root, "error_description")};  // OAuth
  // ECS writes the names in lower case, EC2 capitalizes them.
  return {StringMember(root, "code") + StringMember(root, "Code"),
          StringMember(root, "message") + StringMember(root, "Message")};
}

}  // namespace chronik_sink_common
