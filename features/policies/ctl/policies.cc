// SPDX-License-Identifier: Apache-2.0
// `chronikctl policy`.

#include "tools/ctl/command_kinds.h"
#include "tools/ctl/node_listing.h"

namespace chronik::ctl {

void AddPolicies(CLI::App* app, const LinePtr& line) {
  const NodeListing listing{
      "/v1/policies",
      "policies",
      {{"NODE", "node"}, {"PLUGIN", "plugin"}, {"REFUSED", "refused"}, {"WARNED", "warned"}, {"TROUBLE", "trouble"}}};
  AdminCommand(Group(app, "policy", "The plugin that decides on changes of topics"), "status",
               "The policy, and its refusals and warnings since the node's start", line,
               [listing](Line& l) { return PrintNodeListing(l.globals, listing); });
}

}  // namespace chronik::ctl
