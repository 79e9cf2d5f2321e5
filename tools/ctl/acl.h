// SPDX-License-Identifier: Apache-2.0
// chronikctl acl: the cluster's ACLs, through the admin endpoint.
#pragma once

#include <string>
#include <vector>

#include "tools/ctl/command.h"

namespace chronik::ctl {

// Stands for every combination of its principals, hosts, operations and resources. In `list` and `delete`, a part that
// is left out matches everything.
struct AclOptions {
  std::vector<std::string> allowed;
  std::vector<std::string> denied;
  std::vector<std::string> principals;  // with either permission
  std::vector<std::string> hosts;
  std::vector<std::string> operations;
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> transactional_ids;
  bool cluster = false;
  bool prefixed = false;
  bool producer = false;
  bool consumer = false;
  bool all = false;
};

int AclCreate(const Globals& globals, const AclOptions& options);
int AclList(const Globals& globals, const AclOptions& options);
int AclDelete(const Globals& globals, const AclOptions& options);

}  // namespace chronik::ctl
