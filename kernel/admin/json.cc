// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/json.h"

#include <json/json.h>

#include <memory>

namespace chronik::admin {

std::string Text(const Json::Value& value) {
  Json::StreamWriterBuilder builder;
  builder["indentation"] = "";
  return Json::writeString(builder, value) + "\n";
}

Json::Value Nodes(const std::vector<NodeId>& nodes) {
  Json::Value out(Json::arrayValue);
  for (const NodeId node : nodes) out.append(Number(node));
  return out;
}

Json::Value ParseObject(std::string_view body) {
  Json::Value root;
  Json::CharReaderBuilder builder;
  Json::CharReaderBuilder::strictMode(&builder.settings_);
  const std::unique_ptr<Json::CharReader> reader(builder.newCharReader());
  try {
    if (!reader->parse(body.data(), body.data() + body.size(), &root, nullptr)) return {};
  } catch (const Json::Exception&) {  // nested too deeply
    return {};
  }
  return root.isObject() ? root : Json::Value();
}

}  // namespace chronik::admin
