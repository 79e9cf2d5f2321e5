// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/principal_groups.h"

#include <algorithm>
#include <format>
#include <functional>
#include <utility>

#include "kernel/metadata/acl.h"
#include "kernel/security/sasl.h"

namespace chronik::security {

Result<PrincipalGroups> PrincipalGroups::Of(std::vector<std::string> principals) {
  std::ranges::sort(principals);
  principals.erase(std::unique(principals.begin(), principals.end()), principals.end());
  if (principals.size() > kCountMax) {
    return Refusal(std::format("the client has {} groups, and the limit is {}", principals.size(), kCountMax));
  }
  size_t bytes = 0;
  for (const std::string& principal : principals) {
    if (principal.size() > metadata::kMaxNameBytes) {
      return Refusal(std::format("a group of the client has {} bytes, and the limit is {}", principal.size(),
                                 metadata::kMaxNameBytes));
    }
    if (principal == kGroupPrefix) return Refusal("a group of the client has an empty name");
    if (!principal.starts_with(kGroupPrefix))
      return Refusal("the client's group '" + principal + "' is not Group:name");
    bytes += principal.size();
  }
  if (bytes > kBytesMax) {
    return Refusal(std::format("the client's groups have {} bytes, and the limit is {}", bytes, kBytesMax));
  }
  PrincipalGroups groups;
  principals.shrink_to_fit();
  if (!principals.empty()) groups.principals_ = std::make_shared<std::vector<std::string>>(std::move(principals));
  return groups;
}

size_t PrincipalGroups::Digest() const {
  size_t digest = 0;
  for (const std::string& principal : principals()) digest ^= std::hash<std::string>()(principal);
  return digest;
}

}  // namespace chronik::security
