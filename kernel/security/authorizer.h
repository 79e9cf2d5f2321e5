// SPDX-License-Identifier: Apache-2.0
// Decides whether a principal may perform an operation, as Kafka's StandardAuthorizer does:
//   1. A super user may do everything.
//   2. The policy engine, if there is one, allows, denies or abstains.
//   3. With `allow_without_acls`, everybody may use a resource that nobody's ACL covers.
//   4. A matching DENY denies, else a matching ALLOW allows, else the operation is denied. The ACLs of the
//      principal, of User:* and of each of the principal's groups count alike.
// An ALLOW of READ, WRITE, DELETE or ALTER implies DESCRIBE, and of ALTER_CONFIGS implies DESCRIBE_CONFIGS. A DENY
// implies nothing.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/metadata/acl_table.h"

namespace chronik::security {

struct Action {
  std::string_view principal;
  std::string_view listener;
  std::string_view address;
  metadata::AclOperation operation;
  metadata::ResourceType type;
  std::optional<std::string_view> name;  // empty: at least one resource of the type (KIP-679)
  std::span<const std::string> groups;   // has no default: an action that forgot them would escape their DENYs
};

struct Verdict {
  bool allowed = false;
  // The first of Action::groups whose ACL has decided. Empty if an ACL of the principal or of User:* says the same.
  std::string_view group = {};
};

class PolicyEngine {
 public:
  enum class Decision { kDeny, kAllow, kAbstain };
  virtual ~PolicyEngine() = default;
  // Called on all shards at once; must not block.
  virtual Decision Decide(const Action& action) = 0;
};

// Immutable, so any thread may use it.
class Authorizer {
 public:
  // `engine` may be null, and outlives this.
  explicit Authorizer(const std::vector<std::string>& super_users, PolicyEngine* engine = nullptr,
                      bool allow_without_acls = false)
      : super_users_(super_users.begin(), super_users.end()),
        engine_(engine),
        allow_without_acls_(allow_without_acls) {}

  Verdict Decide(const metadata::AclTable& acls, const Action& action) const;
  bool Allows(const metadata::AclTable& acls, const Action& action) const { return Decide(acls, action).allowed; }
  bool IsSuperUser(std::string_view principal) const { return super_users_.contains(principal); }
  // Without an engine, a decision changes only with the ACLs.
  bool has_engine() const { return engine_ != nullptr; }

 private:
  const std::set<std::string, std::less<>> super_users_;
  PolicyEngine* const engine_;
  const bool allow_without_acls_;
};

}  // namespace chronik::security
