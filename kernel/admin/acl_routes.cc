// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/acl_routes.h"

#include <algorithm>
#include <format>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/base/joined.h"
#include "kernel/security/acl_filter.h"
#include "kernel/security/acl_names.h"

namespace chronik::admin {
namespace {

using metadata::Acl;
using security::AclFilter;

constexpr size_t kMaxAclsPerDeletion = 10000;  // as in DeleteAcls of the Kafka protocol
constexpr size_t kMaxAclFilters = 1000;        // each may scan all ACLs

Error InvalidAclRequest(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

template <class Enum>
Status SetNamed(const std::string& field, const std::string& text, Enum& value) {
  const Result<Enum> parsed = security::ParseName<Enum>(text);
  if (!parsed.ok()) return InvalidAclRequest(field + ": " + parsed.error().message);
  value = *parsed;
  return {};
}

Status SetFilterField(const std::string& field, const std::string& text, AclFilter& filter) {
  if (field == "resource_type") return SetNamed(field, text, filter.type);
  if (field == "pattern_type") return SetNamed(field, text, filter.pattern);
  if (field == "operation") return SetNamed(field, text, filter.operation);
  if (field == "permission") return SetNamed(field, text, filter.permission);
  if (field == "principal") {
    filter.principal = text;
    return security::CheckPrincipal(text);
  }
  if (field != "resource_name" && field != "host") return InvalidAclRequest("unknown field '" + field + "'");
  (field == "host" ? filter.host : filter.name) = text;
  return {};
}

Result<AclFilter> ParseAclFilter(const Json::Value& object) {
  if (!object.isObject()) return InvalidAclRequest("each ACL or filter must be an object");
  AclFilter filter;
  for (const std::string& field : object.getMemberNames()) {
    if (!object[field].isString()) return InvalidAclRequest("the field '" + field + "' must be a string");
    CHRONIK_RETURN_IF_ERROR(SetFilterField(field, object[field].asString(), filter));
  }
  return filter;
}

Result<Acl> ParseAcl(const Json::Value& object) {
  const Result<AclFilter> fields = ParseAclFilter(object);
  if (!fields.ok()) return fields.error();
  for (const std::string field : {"principal", "permission", "operation", "resource_type", "resource_name"}) {
    if (!object.isMember(field)) return InvalidAclRequest("an ACL lacks the field '" + field + "'");
  }
  const auto pattern = object.isMember("pattern_type") ? fields->pattern : metadata::PatternType::kLiteral;
  Acl acl{*fields->principal,
          {fields->type, pattern, *fields->name},
          {fields->host.value_or(std::string(metadata::kWildcard)), fields->operation, fields->permission}};
  CHRONIK_RETURN_IF_ERROR(security::CheckAcl(acl));
  return acl;
}

Result<std::vector<AclFilter>> ParseDeletion(const std::string& body) {
  const Json::Value root = ParseObject(body);
  const Json::Value& list = root["filters"];
  if (root.size() != (root["all"].isBool() ? 2U : 1U) || !list.isArray() || list.empty())
    return InvalidAclRequest(R"(the body must be {"filters": [...]} with at least one filter)");
  if (list.size() > kMaxAclFilters) {
    return InvalidAclRequest(std::format("a request can have at most {} filters, not {}", kMaxAclFilters, list.size()));
  }
  std::vector<AclFilter> filters;
  for (const Json::Value& object : list) {
    const Result<AclFilter> filter = ParseAclFilter(object);
    if (!filter.ok()) return filter.error();
    if (!filter->principal && !filter->name && !root["all"].asBool())
      return InvalidAclRequest(R"(a filter without principal and resource_name needs "all": true)");
    filters.push_back(*filter);
  }
  return filters;
}

Json::Value RenderAcls(const broker::BrokerNode& node, const std::vector<Acl>& acls) {
  const bool have_groups = node.settings().clients_have_groups;
  Json::Value out;
  out["clients_have_groups"] = have_groups;
  out["authorization"] = node.settings().authorization;
  out["acls"] = Json::Value(Json::arrayValue);
  for (const auto& [principal, resource, grant] : acls) {
    Json::Value& one = out["acls"].append(Json::Value());
    one["principal"] = principal;
    one["host"] = grant.host;
    one["permission"] = std::string(security::NameOf(grant.permission));
    one["operation"] = std::string(security::NameOf(grant.operation));
    one["resource_type"] = std::string(security::NameOf(resource.type));
    one["pattern_type"] = std::string(security::NameOf(resource.pattern));
    one["resource_name"] = resource.name;
    if (const std::string warning = security::WarningOf({principal, resource, grant}, have_groups); !warning.empty())
      one["warning"] = warning;
  }
  return out;
}

// `change` either adds or removes. The response lists its ACLs.
void CommitAcls(const AccessParts& parts, metadata::ChangeAcls change, Responder reply) {
  const std::vector<Acl>& acls = change.add.empty() ? change.remove : change.add;
  Json::Value response = RenderAcls(parts.node, acls);
  if (acls.empty()) return reply({200, Text(response)});
  reply.AuditAs(Joined(acls, "; ", [](const Acl& acl) { return security::Describe(acl); }));
  const bool revokes = !change.remove.empty() || std::ranges::any_of(change.add, [](const Acl& acl) {
    return acl.grant.permission == metadata::AclPermission::kDeny;
  });
  CommitAccessChange(parts, std::move(change), revokes, std::move(response), std::move(reply));
}

void ListAcls(const AccessParts& parts, const Request& request, Responder reply) {
  AclFilter filter;
  for (const auto& [field, text] : request.query) {
    if (const Status set = SetFilterField(field, text, filter); !set.ok()) return reply(Failed(set.error()));
  }
  parts.node.admin().ReadMetadata(reply.Rendering([parts, filter](const metadata::ImagePtr& image) {
    Json::Value out = RenderAcls(parts.node, security::FindAcls(image->clients().acls, filter));
    if (!parts.accepts_acls.ok()) out["refusal"] = parts.accepts_acls.error().message;
    return Text(out);
  }));
}

void CreateAcls(const AccessParts& parts, const Request& request, Responder reply) {
  const Json::Value root = ParseObject(request.body);
  if (root.size() != 1 || !root["acls"].isArray() || root["acls"].empty())
    return reply(BadRequest(R"(the body must be {"acls": [...]} with at least one ACL)"));
  const model::Settings& settings = parts.node.settings();
  std::set<Acl> acls;
  for (const Json::Value& object : root["acls"]) {
    const Result<Acl> acl = ParseAcl(object);
    if (!acl.ok()) return reply(Failed(acl.error()));
    const Status binds = security::CheckDenyBinds(*acl, settings.authorization, settings.clients_have_groups);
    if (!binds.ok()) return reply(Failed(binds.error()));
    acls.insert(*acl);
  }
  if (!parts.accepts_acls.ok()) return reply(Failed(parts.accepts_acls.error()));
  CommitAcls(parts, {.add = {acls.begin(), acls.end()}, .remove = {}}, std::move(reply));
}

void DeleteAcls(const AccessParts& parts, const Request& request, Responder reply) {
  Result<std::vector<AclFilter>> parsed = ParseDeletion(request.body);
  if (!parsed.ok()) return reply(Failed(parsed.error()));
  parts.node.admin().ReadMetadata([parts, filters = *std::move(parsed),
                                   reply = std::move(reply)](const Result<metadata::ImagePtr>& image) mutable {
    if (!image.ok()) return reply(Failed(image.error()));
    std::set<Acl> acls;
    for (const AclFilter& filter : filters) {
      for (Acl& acl : security::FindAcls((*image)->clients().acls, filter)) acls.insert(std::move(acl));
      if (acls.size() <= kMaxAclsPerDeletion) continue;
      return reply(Failed(
          {ErrorCode::kPolicyViolation,
           std::format("the filters match more than {} ACLs; delete them in several requests", kMaxAclsPerDeletion)}));
    }
    CommitAcls(parts, {.add = {}, .remove = {acls.begin(), acls.end()}}, std::move(reply));
  });
}

}  // namespace

Routes AclRoutes(const AccessParts& parts) {
  using enum Right;
  return {
      {"GET", "/v1/acls", kDescribe, std::bind_front(ListAcls, parts)},
      {"POST", "/v1/acls/create", kAlter, std::bind_front(CreateAcls, parts)},
      {"POST", "/v1/acls/delete", kAlter, std::bind_front(DeleteAcls, parts)},
  };
}

}  // namespace chronik::admin
