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

// Calls f(principal, group) for each principal whose ACLs count. The groups come last; for the others `group` is empty.
template <class F>
void ForEachPrincipalOf(const Action& action, const F& f) {
  for (const std::string_view principal : {action.principal, metadata::kEveryUser}) f(principal, std::string_view());
  for (const std::string_view group : action.groups) f(group, group);
}

Verdict VerdictOfAcls(const metadata::AclTable& acls, const Action& action, std::string_view name) {
  std::optional<Verdict> allowed;
  std::optional<Verdict> denied;
  ForEachPrincipalOf(action, [&](std::string_view principal, std::string_view group) {
    acls.ForEachCovering(principal, action.type, name, [&](const metadata::AclGrant& grant) {
      const bool allows = grant.permission == metadata::AclPermission::kAllow;
      std::optional<Verdict>& first = allows ? allowed : denied;
      if (!first && Applies(grant, action)) first = Verdict{allows, group};
    });
  });
  return denied.value_or(allowed.value_or(Verdict()));
}

// A name that the pattern covers. For a prefix or the wildcard it is one that no literal pattern has in practice, which
// only a DENY of a shorter prefix or of the wildcard covers.
std::string SampleName(const metadata::AclResource& pattern) {
  if (pattern.pattern == metadata::PatternType::kPrefixed) return pattern.name + '\0';
  return pattern.name == metadata::kWildcard ? std::string(1, '\0') : pattern.name;
}

// Tries one name for each pattern that allows the action.
Verdict VerdictOnAnyResource(const metadata::AclTable& acls, const Action& action) {
  Verdict verdict;
  ForEachPrincipalOf(action, [&](std::string_view principal, std::string_view) {
    acls.ForEachOf(principal, [&](const metadata::Acl& acl) {
      if (verdict.allowed || acl.resource.type != action.type) return;
      if (acl.grant.permission == metadata::AclPermission::kAllow && Applies(acl.grant, action))
        verdict = VerdictOfAcls(acls, action, SampleName(acl.resource));
    });
  });
  return verdict;
}

}  // namespace

Verdict Authorizer::Decide(const metadata::AclTable& acls, const Action& action) const {
  if (IsSuperUser(action.principal)) return {true};
  const auto decision = engine_ != nullptr ? engine_->Decide(action) : PolicyEngine::Decision::kAbstain;
  if (decision != PolicyEngine::Decision::kAbstain) return {decision == PolicyEngine::Decision::kAllow};
  constexpr std::string_view kUnusedName("\0", 1);
  if (allow_without_acls_ && !acls.Covers(action.type, action.name.value_or(kUnusedName))) return {true};
  return action.name ? VerdictOfAcls(acls, action, *action.name) : VerdictOnAnyResource(acls, action);
}

}  // namespace chronik::security
