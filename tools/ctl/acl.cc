// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/acl.h"

#include <iostream>
#include <set>

#include "kernel/base/printable.h"
#include "kernel/metadata/acl.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"
#include "tools/ctl/revocations.h"

namespace chronik::ctl {
namespace {

// ACLs or filters in the admin API's form.
using AclObjects = std::vector<Json::Value>;

// One copy of each object for each value. Without values, the field is left out.
AclObjects WithEach(const AclObjects& objects, const char* field, const std::vector<std::string>& values) {
  if (values.empty()) return objects;
  AclObjects out;
  for (const Json::Value& object : objects) {
    for (const std::string& value : values) out.emplace_back(object)[field] = value;
  }
  return out;
}

bool NamesResource(const AclOptions& options) {
  return options.cluster || !options.topics.empty() || !options.groups.empty() || !options.transactional_ids.empty();
}

bool NamesPrincipal(const AclOptions& options) {
  return !options.allowed.empty() || !options.denied.empty() || !options.principals.empty();
}

// The shortcuts stand for the same operations as in kafka-acls.
std::vector<std::string> OperationsOn(const std::string& type, const AclOptions& options) {
  if (!options.producer && !options.consumer) return options.operations;
  std::vector<std::string> operations;
  if (options.producer && type == "topic") operations = {"write", "describe", "create"};
  if (options.producer && type == "transactional_id") operations = {"write", "describe"};
  if (options.consumer && type == "topic") operations.insert(operations.end(), {"read", "describe"});
  if (options.consumer && type == "group") operations = {"read"};
  if (operations.empty())
    throw Failure(kUsage,
                  std::string(options.producer ? "--producer" : "--consumer") + " has no operation on a " + type);
  return operations;
}

AclObjects ResourcesWithOperations(const AclOptions& options) {
  if (options.producer && options.topics.empty()) throw Failure(kUsage, "--producer needs --topic");
  if (options.consumer && (options.topics.empty() || options.groups.empty()))
    throw Failure(kUsage, "--consumer needs --topic and --group");
  if (!NamesResource(options)) {
    Json::Value any(Json::objectValue);
    if (options.prefixed) any["pattern_type"] = "prefixed";
    return WithEach({any}, "operation", options.operations);
  }
  AclObjects out;
  const auto add = [&](const std::string& type, const std::vector<std::string>& names) {
    if (names.empty()) return;
    Json::Value resource;
    resource["resource_type"] = type;
    resource["pattern_type"] = options.prefixed && type != "cluster" ? "prefixed" : "literal";
    const AclObjects named = WithEach({resource}, "resource_name", names);
    for (const Json::Value& object : WithEach(named, "operation", OperationsOn(type, options))) out.push_back(object);
  };
  add("topic", options.topics);
  add("group", options.groups);
  add("transactional_id", options.transactional_ids);
  if (options.cluster) add("cluster", {std::string(metadata::kClusterResource)});
  return out;
}

Json::Value ExpandAclOptions(const AclOptions& options) {
  const AclObjects base = WithEach(ResourcesWithOperations(options), "host", options.hosts);
  Json::Value out(Json::arrayValue);
  const auto add = [&](const char* permission, const std::vector<std::string>& principals) {
    for (Json::Value& object : WithEach(base, "principal", principals)) {
      if (permission != nullptr) object["permission"] = permission;
      out.append(object);
    }
  };
  if (!options.allowed.empty()) add("allow", options.allowed);
  if (!options.denied.empty()) add("deny", options.denied);
  if (!options.principals.empty() || !NamesPrincipal(options)) add(nullptr, options.principals);
  return out;
}

// `outcome` follows the count in the line below the table; empty: no such line.
int PrintAcls(const Globals& globals, const Json::Value& response, const std::string& outcome) {
  AwaitRevocation(globals, response);
  std::set<std::string> warnings;
  for (const Json::Value& acl : response["acls"]) {
    if (acl.isMember("warning") && outcome != "deleted" && warnings.insert(acl["warning"].asString()).second)
      std::println(std::cerr, "chronikctl: warning: {}", Printable(acl["warning"].asString()));
  }
  if (globals.json()) {
    PrintJson(response);
    return kOk;
  }
  Table table({"PRINCIPAL", "HOST", "PERMISSION", "OPERATION", "RESOURCE", "PATTERN", "NAME"});
  for (const Json::Value& acl : response["acls"]) {
    table.Add({acl["principal"].asString(), acl["host"].asString(), acl["permission"].asString(),
               acl["operation"].asString(), acl["resource_type"].asString(), acl["pattern_type"].asString(),
               acl["resource_name"].asString()});
  }
  table.Print();
  const auto count = response["acls"].size();
  if (!outcome.empty()) std::println(std::cout, "{}{}{}", count, count == 1 ? " ACL " : " ACLs ", outcome);
  return kOk;
}

}  // namespace

int AclCreate(const Globals& globals, const AclOptions& options) {
  if (!NamesPrincipal(options)) throw Failure(kUsage, "acl create needs --allow-principal or --deny-principal");
  if (!NamesResource(options))
    throw Failure(kUsage, "acl create needs --topic, --group, --cluster or --transactional-id");
  if (options.operations.empty() && !options.producer && !options.consumer)
    throw Failure(kUsage, "acl create needs --operation, --producer or --consumer");
  Json::Value body;
  body["acls"] = ExpandAclOptions(options);
  return PrintAcls(globals, PostAdminJson(globals, "/v1/acls/create", body), "created");
}

int AclList(const Globals& globals, const AclOptions& options) {
  Json::Value out;
  out["acls"] = Json::Value(Json::arrayValue);
  std::set<Json::Value> seen;  // filters may overlap
  for (const Json::Value& filter : ExpandAclOptions(options)) {
    std::string query;
    for (const std::string& field : filter.getMemberNames())
      query += (query.empty() ? "?" : "&") + field + "=" + Escape(filter[field].asString());
    const AdminAnswer found = AskAdmin(globals, "GET", "/v1/acls" + query);
    if (found.status != 200) ThrowInvalidOrRefused(found);
    for (const Json::Value& acl : found.body["acls"]) {
      if (seen.insert(acl).second) out["acls"].append(acl);
    }
  }
  return PrintAcls(globals, out, "");
}

int AclDelete(const Globals& globals, const AclOptions& options) {
  if (!NamesPrincipal(options) && !NamesResource(options) && !options.all)
    throw Failure(kUsage, "acl delete needs a principal or a resource, or --all to delete the ACLs of all of them");
  Json::Value body;
  body["filters"] = ExpandAclOptions(options);
  body["all"] = options.all;
  const Json::Value response = PostAdminJson(globals, "/v1/acls/delete", body);
  if (response["acls"].empty()) throw Failure(kNotFound, "no ACL matches; `chronikctl acl list` shows all");
  return PrintAcls(globals, response, "deleted");
}

}  // namespace chronik::ctl
