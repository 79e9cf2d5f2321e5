// SPDX-License-Identifier: Apache-2.0
// Adds links to a node: the plugin that reads their sources, the service, and its admin routes.
#include <memory>

#include "features/links/link_service.h"
#include "features/links/node/link_routes.h"
#include "features/links/node/link_session.h"
#include "features/node.h"

namespace chronik::main {

Status AddLinks(const FeatureHost& host) {
  const auto plugin = std::make_shared<link::LinkPlugin>(host.plugins);
  host.parts.plugins.push_back(plugin);
  const auto open = [&source = *plugin, &home = host.broker.controller().context().executor](
                        const metadata::Link& link) { return std::make_unique<link::LinkSession>(source, home, link); };
  link::Admin& links =
      host.broker.AddService<link::LinkService>(open, host.resources.link_bytes, host.parts.rows.group_configs);
  admin::Append(host.parts.routes, admin::LinkRoutes(links, host.facts.accepts_acls));
  return {};
}

}  // namespace chronik::main
