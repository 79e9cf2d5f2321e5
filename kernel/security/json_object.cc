// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/json_object.h"

#include <json/reader.h>

#include <memory>

namespace chronik::security {

Json::Value ParseJsonObject(std::string_view text) {
  if (text.empty()) return {};
  Json::CharReaderBuilder builder;
  Json::CharReaderBuilder::strictMode(&builder.settings_);
  builder["stackLimit"] = 32;
  const std::unique_ptr<Json::CharReader> reader(builder.newCharReader());
  Json::Value value;
  try {
    if (reader->parse(text.data(), text.data() + text.size(), &value, nullptr) && value.isObject()) return value;
  } catch (const Json::Exception&) {
    return {};  // nested too deeply
  }
  return {};
}

std::string StringMember(const Json::Value& object, const std::string& name) {
  return object.isObject() && object[name].isString() ? object[name].asString() : "";
}

}  // namespace chronik::security
