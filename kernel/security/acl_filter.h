// SPDX-License-Identifier: Apache-2.0
// Validates ACLs, and finds them by the filters of DescribeAcls and DeleteAcls (KIP-140, KIP-290).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/acl_table.h"

namespace chronik::security {

// An empty optional matches everything.
struct AclFilter {
  metadata::ResourceType type = metadata::ResourceType::kAny;
  metadata::PatternType pattern = metadata::PatternType::kAny;  // kMatch: every pattern that covers `name`
  std::optional<std::string> name = {};
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  metadata::AclOperation operation = metadata::AclOperation::kAny;
  metadata::AclPermission permission = metadata::AclPermission::kAny;
};

// Each answers kInvalidArgument with the reason.
Status CheckPrincipal(std::string_view principal);
Status CheckAcl(const metadata::Acl& acl);
Status CheckFilter(const AclFilter& filter);

// Why a valid ACL probably matches nothing that its author meant; or empty.
std::string WarningOf(const metadata::Acl& acl, bool clients_have_groups);
// Refuses a `deny` with such a warning, because the client that it means would keep its rights. Without
// `authorization`, the claim of groups may be set later.
Status CheckDenyBinds(const metadata::Acl& acl, bool authorization, bool clients_have_groups);

std::vector<metadata::Acl> FindAcls(const metadata::AclTable& acls, const AclFilter& filter);

// Whether the pattern applies to the resource of this name.
bool Covers(const metadata::AclResource& pattern, std::string_view name);

}  // namespace chronik::security
