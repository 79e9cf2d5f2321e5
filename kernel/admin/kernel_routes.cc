// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/kernel_routes.h"

#include "kernel/admin/acl_routes.h"
#include "kernel/admin/cluster_routes.h"
#include "kernel/admin/listener_routes.h"
#include "kernel/admin/owner_routes.h"
#include "kernel/admin/report_routes.h"
#include "kernel/admin/store_routes.h"
#include "kernel/admin/user_routes.h"

namespace chronik::admin {

Routes KernelRoutes(broker::BrokerNode& node, const ProgramFacts& facts, Executor& endpoint) {
  Routes routes = ReportRoutes(node.admin(), facts, endpoint);
  Append(routes, ClusterRoutes(node));
  Append(routes, ListenerRoutes(node, facts));
  Append(routes, StoreRoutes(node));
  const AccessParts access{node, facts.accepts_acls, facts.find_unreached};
  Append(routes, UserRoutes(access));
  Append(routes, AclRoutes(access));
  Append(routes, OwnerRoutes(node));
  return routes;
}

}  // namespace chronik::admin
