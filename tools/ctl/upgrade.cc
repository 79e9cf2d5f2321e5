// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/upgrade.h"

#include <iostream>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {

int UpgradeStatus(const Globals& globals) {
  const Json::Value status = GetAdmin(globals, "/v1/cluster/upgrade");
  if (globals.json()) return PrintOutcome(globals, status, "");
  std::println(std::cout, "cluster version {}", Text(status["cluster_version"]));
  if (status["cluster_version"] == status["newest_version"]) {
    std::println(std::cout, "that is the newest version of this release");
  } else if (status["blocked"].isNull()) {
    std::println(std::cout,
                 "every node supports version {}; after `chronikctl cluster upgrade finalize`, no node can go back",
                 Text(status["newest_version"]));
  } else {
    std::println(std::cout, "{}", Text(status["blocked"]));
  }
  Table table({"NODE", "SUPPORTS"});
  for (const Json::Value& node : status["nodes"]) table.Add({Text(node["id"]), Text(node["highest_version"])});
  std::println(std::cout);
  table.Print();
  return kOk;
}

int UpgradeFinalize(const Globals& globals) {
  const Json::Value status = PostAdmin(globals, "/v1/cluster/upgrade/finalize");
  return PrintOutcome(globals, status, "the cluster runs cluster version " + Text(status["cluster_version"]));
}

}  // namespace chronik::ctl
