// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/owner_routes.h"

#include <functional>
#include <utility>

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/controller/main/controller.h"
#include "kernel/metadata/owners.h"

namespace chronik::admin {
namespace {

using OwnerCommands = std::vector<metadata::ClientCommand>;

std::string RenderOwners(const metadata::ImagePtr& image) {
  Json::Value out;
  out["stored"] = true;  // the chronikctl of 0.5.0 reads it
  Json::Value& owners = out["owners"] = Json::Value(Json::arrayValue);
  image->clients().resource_configs.ForEach([&owners](const metadata::ResourceName& resource, const auto& configs) {
    if (resource.first != metadata::kOwnerResource) return;
    Json::Value& row = owners.append(Json::Value());
    row["key"] = resource.second;
    row["owner"] = configs.begin()->second;
  });
  return Text(out);
}

Result<OwnerCommands> ParseOwnerChanges(const std::string& body) {
  const auto invalid = [](const std::string& why) { return Error{ErrorCode::kInvalidArgument, why}; };
  const Json::Value root = ParseObject(body);
  const Json::Value& owner = root["owner"];
  if (root.size() != 2 || !root.isMember("owner") || !root["keys"].isArray() || root["keys"].empty())
    return invalid(R"(the body must be {"owner": "...", "keys": [...]} with at least one key)");
  if (!owner.isNull() && (!owner.isString() || owner.asString().empty()))
    return invalid("the owner must be a text that is not empty, or null, not " + Text(owner));
  OwnerCommands commands;
  for (const Json::Value& key : root["keys"]) {
    if (!key.isString() || !metadata::IsOwnerOfAccess(key.asString()))
      return invalid("a key must be that of a user or an ACL, not " + Text(key));
    commands.emplace_back(
        metadata::SetOwner(key.asString(), owner.isNull() ? std::nullopt : std::optional(owner.asString())));
  }
  return commands;
}

void SetOwners(broker::BrokerNode* node, const Request& request, Responder reply) {
  Result<OwnerCommands> parsed = ParseOwnerChanges(request.body);
  if (!parsed.ok()) return reply(Failed(parsed.error()));
  node->admin().ReadMetadata(
      [node, commands = *std::move(parsed), reply = std::move(reply)](const Result<metadata::ImagePtr>& image) mutable {
        if (!image.ok()) return reply(Failed(image.error()));
        Json::Value out;
        out["changed"] = true;
        node->controller().clients().Change(std::move(commands), reply.Rendering([out] { return Text(out); }));
      });
}

}  // namespace

Routes OwnerRoutes(broker::BrokerNode& node) {
  const auto list = [&node](const Request&, Responder reply) {
    node.admin().ReadMetadata(reply.Rendering(RenderOwners));
  };
  return {
      {"GET", "/v1/owners", Right::kDescribe, list, {.parameters = Names{}}},
      {"POST", "/v1/owners/set", Right::kAlter, std::bind_front(SetOwners, &node)},
  };
}

}  // namespace chronik::admin
