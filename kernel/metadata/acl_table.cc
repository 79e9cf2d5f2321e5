// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/acl_table.h"

#include <utility>

namespace chronik::metadata {

void AclTable::Add(const Acl& acl) { Set(acl, true); }

void AclTable::Remove(const Acl& acl) { Set(acl, false); }

void AclTable::Set(const Acl& acl, bool present) {
  const auto* const before = by_principal_.Find(acl.principal);
  auto resources = before != nullptr ? std::make_shared<Resources>(**before) : std::make_shared<Resources>();
  const Key key(acl.resource.type, acl.resource.pattern, acl.resource.name);
  const Grants* const known = resources->Find(key);
  Grants grants = known != nullptr ? *known : Grants();
  const auto at = std::ranges::lower_bound(grants, acl.grant);
  if (present == (at != grants.end() && *at == acl.grant)) return;
  present ? grants.insert(at, acl.grant) : grants.erase(at);
  present ? ++size_ : --size_;
  const size_t count = counts_.Find(key) != nullptr ? *counts_.Find(key) : 0;
  if (present || count > 1) {
    counts_.Put(key, present ? count + 1 : count - 1);
  } else {
    counts_.Erase(key);
  }
  if (grants.empty()) {
    resources->Erase(key);
  } else {
    resources->Put(key, std::move(grants));
  }
  if (resources->empty()) {
    by_principal_.Erase(acl.principal);
  } else {
    by_principal_.Put(acl.principal, std::move(resources));
  }
}

bool AclTable::Covers(ResourceType type, std::string_view name) const {
  bool covered = false;
  ForEachPattern(counts_, type, name, [&covered](size_t) { covered = true; });
  return covered;
}

std::vector<Acl> AclTable::List() const {
  std::vector<Acl> acls;
  ForEach([&acls](const Acl& acl) { acls.push_back(acl); });
  return acls;
}

}  // namespace chronik::metadata
