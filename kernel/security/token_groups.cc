// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/token_groups.h"

#include <algorithm>
#include <format>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/security/sasl.h"

namespace chronik::security {
namespace {

// Whether `name` is the path, or its beginning up to a dot.
bool BeginsClaimPath(std::string_view name, std::string_view path) {
  return path.starts_with(name) && (path.size() == name.size() || path[name.size()] == '.');
}

struct FoundClaims {
  std::vector<const Json::Value*> values;
  bool blocked = false;  // the path leads through something that is not an object
};

// Tries every dot both as a separator and as part of a name, so that no name needs escaping.
FoundClaims FindClaims(const Json::Value& claims, std::string_view path) {
  FoundClaims found;
  std::vector<std::pair<const Json::Value*, std::string_view>> open = {{&claims, path}};
  while (!open.empty()) {
    const auto [object, rest] = open.back();
    open.pop_back();
    for (const std::string& name : object->getMemberNames()) {
      const Json::Value& member = (*object)[name];
      if (!BeginsClaimPath(name, rest) || member.isNull()) continue;
      if (name == rest) {
        found.values.push_back(&member);
      } else if (member.isObject()) {
        open.emplace_back(&member, rest.substr(name.size() + 1));
      } else {
        found.blocked = true;
      }
    }
  }
  return found;
}

// The claim by which the provider says that it has left groups out; empty if there is none. OpenID Connect lists the
// claims that are kept elsewhere in `_claim_names`. Entra ID does so beyond 200 groups, or sets `hasgroups`. It can
// also send groups as `roles`, so its markers count for any claim that is absent.
std::string OverageMarker(const Json::Value& claims, const std::string& path, bool present) {
  const bool concerns_groups = !present || path == "groups";
  const Json::Value& has_groups = claims["hasgroups"];
  if (concerns_groups && !has_groups.isNull() && has_groups != false) return "hasgroups";
  const Json::Value& elsewhere = claims["_claim_names"];
  if (elsewhere.isNull()) return "";
  const auto is_ours = [&](const std::string& name) {
    return BeginsClaimPath(name, path) || (concerns_groups && name == "groups");
  };
  return !elsewhere.isObject() || std::ranges::any_of(elsewhere.getMemberNames(), is_ours) ? "_claim_names" : "";
}

Result<PrincipalGroups> GroupsOfClaim(const Json::Value& claim, const std::string& subject) {
  std::vector<std::string> principals;
  if (claim.isString()) {
    // Some providers send a single group as a string, and others join all groups into one.
    const std::string name = claim.asString();
    if (name.find_first_of(" \t\r\n,;|[") != std::string::npos)
      return Refusal(std::format("{} is the string '{}', which may be several groups: send an array", subject, name));
    if (!name.empty()) principals.push_back(std::string(kGroupPrefix) + name);
  } else if (!claim.isArray()) {
    return Refusal(subject + " is not an array of group names");
  }
  for (const Json::Value& name : claim) {
    if (!name.isString()) return Refusal(subject + " has an element that is not a string");
    principals.push_back(std::string(kGroupPrefix) + name.asString());
  }
  return PrincipalGroups::Of(std::move(principals));
}

}  // namespace

Result<PrincipalGroups> GroupsOfClaims(const Json::Value& claims, const std::string& path, bool required) {
  const std::string subject = "the token's claim '" + path + "'";
  const FoundClaims found = FindClaims(claims, path);
  if (const std::string marker = OverageMarker(claims, path, !found.values.empty()); !marker.empty())
    return Refusal(std::format("{} is incomplete, as '{}' shows: let the provider send fewer groups", subject, marker));
  if (found.values.size() > 1) return Refusal(subject + " is ambiguous: the path leads to several values");
  if (!found.values.empty()) return GroupsOfClaim(*found.values.front(), subject);
  if (found.blocked) return Refusal(subject + " cannot be read: a part of the path is not an object");
  if (required) return Refusal(subject + " is missing, and security.oauth.groups_required is true");
  return PrincipalGroups();
}

}  // namespace chronik::security
