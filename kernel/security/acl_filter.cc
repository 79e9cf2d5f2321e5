// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/acl_filter.h"

#include <format>
#include <utility>

#include "kernel/metadata/long_names.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/security/acl_names.h"
#include "kernel/security/address.h"
#include "kernel/security/principal_groups.h"

namespace chronik::security {
namespace {

Error InvalidAcl(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

template <class Enum>
Status CheckPart(Enum value, Enum lowest, const char* what) {
  if (value >= lowest && !NameOf(value).empty()) return {};
  const std::string shown =
      NameOf(value).empty() ? std::to_string(static_cast<int>(value)) : std::string(NameOf(value));
  return InvalidAcl(std::format("the {} cannot be {}", what, shown));
}

Status CheckLength(std::string_view text, const char* what, size_t most = metadata::kMaxLongNameBytes) {
  if (!text.empty() && text.size() <= most) return {};
  return InvalidAcl(std::format("{} has 1 to {} bytes, not {}", what, most, text.size()));
}

template <class Enum>
bool IsAnyOr(Enum wanted, Enum value) {
  return wanted == Enum::kAny || wanted == value;
}

bool Matches(const AclFilter& filter, const metadata::Acl& acl) {
  const bool resource =
      filter.pattern == metadata::PatternType::kMatch
          ? !filter.name || Covers(acl.resource, *filter.name)
          : IsAnyOr(filter.pattern, acl.resource.pattern) && (!filter.name || *filter.name == acl.resource.name);
  return resource && IsAnyOr(filter.type, acl.resource.type) && (!filter.host || *filter.host == acl.grant.host) &&
         IsAnyOr(filter.operation, acl.grant.operation) && IsAnyOr(filter.permission, acl.grant.permission);
}

}  // namespace

Status CheckPrincipal(std::string_view principal) {
  CHRONIK_RETURN_IF_ERROR(CheckLength(principal, "a principal"));
  if (principal.contains(':')) return {};
  return InvalidAcl(std::format("the principal '{}' lacks its type: write User:{}", principal, principal));
}

Status CheckAcl(const metadata::Acl& acl) {
  const auto& [principal, resource, grant] = acl;
  CHRONIK_RETURN_IF_ERROR(CheckPart(resource.type, metadata::ResourceType::kTopic, "resource type"));
  CHRONIK_RETURN_IF_ERROR(CheckPart(resource.pattern, metadata::PatternType::kLiteral, "pattern type"));
  CHRONIK_RETURN_IF_ERROR(CheckPart(grant.operation, metadata::AclOperation::kAll, "operation"));
  CHRONIK_RETURN_IF_ERROR(CheckPart(grant.permission, metadata::AclPermission::kDeny, "permission"));
  CHRONIK_RETURN_IF_ERROR(CheckLength(resource.name, "a resource name"));
  CHRONIK_RETURN_IF_ERROR(CheckPrincipal(principal));
  CHRONIK_RETURN_IF_ERROR(CheckLength(grant.host, "a host", metadata::kMaxNameBytes));
  if (resource.type == metadata::ResourceType::kCluster && resource.name != metadata::kClusterResource)
    return InvalidAcl("the cluster's name in an ACL is kafka-cluster, not '" + resource.name + "'");
  if (grant.host.contains('/') && !IsHostPattern(grant.host))
    return InvalidAcl("the host '" + grant.host + "' is not a network such as 10.0.0.0/8");
  return {};
}

Status CheckFilter(const AclFilter& filter) {
  CHRONIK_RETURN_IF_ERROR(CheckPart(filter.type, metadata::ResourceType::kAny, "resource type"));
  CHRONIK_RETURN_IF_ERROR(CheckPart(filter.pattern, metadata::PatternType::kAny, "pattern type"));
  CHRONIK_RETURN_IF_ERROR(CheckPart(filter.operation, metadata::AclOperation::kAny, "operation"));
  return CheckPart(filter.permission, metadata::AclPermission::kAny, "permission");
}

std::vector<metadata::Acl> FindAcls(const metadata::AclTable& acls, const AclFilter& filter) {
  std::vector<metadata::Acl> found;
  const auto keep = [&](const metadata::Acl& acl) {
    if (Matches(filter, acl)) found.push_back(acl);
  };
  filter.principal ? acls.ForEachOf(*filter.principal, keep) : acls.ForEach(keep);
  return found;
}

bool Covers(const metadata::AclResource& pattern, std::string_view name) {
  if (pattern.pattern == metadata::PatternType::kPrefixed) return name.starts_with(pattern.name);
  return pattern.name == name || pattern.name == metadata::kWildcard;
}

std::string WarningOf(const metadata::Acl& acl, bool clients_have_groups) {
  const std::string& name = acl.resource.name;
  const bool prefixed = acl.resource.pattern == metadata::PatternType::kPrefixed;
  const std::string principal = "the principal '" + acl.principal + "' ";
  const bool of_group = acl.principal.starts_with(kGroupPrefix);
  if (of_group && !clients_have_groups) return principal + "matches no user: security.oauth.groups_claim is not set";
  if (!of_group && !acl.principal.starts_with("User:"))
    return principal + "matches no user: their principals begin with 'User:', and those of groups with 'Group:'";
  if (acl.principal.starts_with("User: ") || acl.principal.starts_with("Group: ") || acl.principal.ends_with(' '))
    return principal + "matches only a name with that space";
  const bool of_wildcard_certificate = acl.principal.contains("CN=*.");
  if (acl.principal != metadata::kEveryUser && acl.principal.contains('*') && !of_wildcard_certificate)
    return principal + "matches only that very name: only User:* is a wildcard";
  if (!IsHostPattern(acl.grant.host))
    return "the host '" + acl.grant.host +
           "' matches no client: write *, an IP address or a network such as 10.0.0.0/8";
  if (!prefixed && name == metadata::kWildcard) return "";
  if (name.contains('*'))
    return "'" + name + "' matches only a name with an asterisk: use a prefix without it, or the literal name * alone";
  const bool dots = prefixed && (name == "." || name == "..");
  if (acl.resource.type == metadata::ResourceType::kTopic && !dots && !metadata::ValidateTopicName(name).ok())
    return "'" + name + "' matches no valid topic name";
  return "";
}

Status CheckDenyBinds(const metadata::Acl& acl, bool authorization, bool clients_have_groups) {
  if (acl.grant.permission != metadata::AclPermission::kDeny) return {};
  const std::string warning = WarningOf(acl, clients_have_groups || !authorization);
  return warning.empty() ? Status() : InvalidAcl("the deny would have no effect: " + warning);
}

}  // namespace chronik::security
