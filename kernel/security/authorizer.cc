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

// A name that the pattern covers. For a prefix or the wildcard it is one that no literal pattern has in practice, which
// only a DENY of a shorter prefix or of the wildcard covers.
std::string SampleName(const metadata::AclResource& pattern) {
  if (pattern.pattern == metadata::PatternType::kPrefixed) return pattern.name + '\0';
  return pattern.name == metadata::kWildcard ? std::string(1, '\0') : pattern.name;
}

// Tries one name for each pattern that allows the action.
bool AclsAllowAny(const metadata::AclTable& acls, const Action& action) {
  bool allowed = false;
  for (const std::string_view principal : {action.principal, metadata::kEveryUser}) {
    acls.ForEachOf(principal, [&](const metadata::Acl& acl) {
      if (allowed || acl.resource.type != action.type || acl.grant.permission != metadata::AclPermission::kAllow)
        return;
      allowed = Applies(acl.grant, action) && AclsAllow(acls, action, SampleName(acl.resource));
    });
  }
  return allowed;
}

}  // namespace

bool Authorizer::Allows(const metadata::AclTable& acls, const Action& action) const {
  if (super_users_.contains(action.principal)) return true;
  const auto decision = engine_ != nullptr ? engine_->Decide(action) : PolicyEngine::Decision::kAbstain;
  if (decision != PolicyEngine::Decision::kAbstain) return decision == PolicyEngine::Decision::kAllow;
  constexpr std::string_view kUnusedName("\0", 1);
  if (allow_without_acls_ && !acls.Covers(action.type, action.name.value_or(kUnusedName))) return true;
  return action.name ? AclsAllow(acls, action, *action.name) : AclsAllowAny(acls, action);
}

}  // namespace chronik::security
