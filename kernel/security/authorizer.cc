// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/authorizer.h"

#include "kernel/security/address.h"

namespace chronik::security {
namespace {

bool Implies(metadata::AclOperation allowed, metadata::AclOperation asked) {
  using enum metadata::AclOperation;
  if (asked == kDescribeConfigs) return allowed == kAlterConfigs;
  return asked == kDescribe && (allowed == kRead || allowed == kWrite || allowed == kDelete || allowed == kAlter);
}

bool Applies(const metadata::AclGrant& grant, const Action& action) {
  const bool operation =
      grant.operation == metadata::AclOperation::kAll || grant.operation == action.operation ||
      (grant.permission == metadata::AclPermission::kAllow && Implies(grant.operation, action.operation));
  return operation && HostCovers(grant.host, action.address);
}

bool AclsAllow(const metadata::AclTable& acls, const Action& action, std::string_view name) {
  bool allowed = false;
  bool denied = false;
  for (const std::string_view principal : {action.principal, metadata::kEveryUser}) {
    acls.ForEachCovering(principal, action.type, name, [&](const metadata::AclGrant& grant) {
      if (Applies(grant, action)) (grant.permission == metadata::AclPermission::kAllow ? allowed : denied) = true;
    });
  }
  return allowed && !denied;
}

// Tries one name for each pattern that allows the action. For a prefix or the wildcard it takes a name that no literal
// pattern has in practice, which only a DENY of a shorter prefix or of the wildcard covers.
bool AclsAllowAny(const metadata::AclTable& acls, const Action& action) {
  bool allowed = false;
  for (const std::string_view principal : {action.principal, metadata::kEveryUser}) {
    acls.ForEachOf(principal, [&](const metadata::Acl& acl) {
      if (allowed || acl.resource.type != action.type || acl.grant.permission != metadata::AclPermission::kAllow)
        return;
      const bool prefixed = acl.resource.pattern == metadata::PatternType::kPrefixed;
      allowed = Applies(acl.grant, action) &&
                AclsAllow(acls, action, prefixed ? acl.resource.name + '\0' : acl.resource.name);
    });
  }
  return allowed;
}

}  // namespace

bool Authorizer::Allows(const metadata::AclTable& acls, const Action& action) const {
  if (super_users_.contains(action.principal)) return true;
  const auto decision = engine_ != nullptr ? engine_->Decide(action) : PolicyEngine::Decision::kAbstain;
  if (decision != PolicyEngine::Decision::kAbstain) return decision == PolicyEngine::Decision::kAllow;
  return action.name ? AclsAllow(acls, action, *action.name) : AclsAllowAny(acls, action);
}

}  // namespace chronik::security
