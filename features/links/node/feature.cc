// SPDX-License-Identifier: Apache-2.0
// Adds links to a node: the plugin that reads their sources, the service, and its admin routes.
#include <functional>
#include <memory>

#include "features/links/link_service.h"
#include "features/links/node/link_routes.h"
#include "features/links/node/link_session.h"
#include "features/node.h"

namespace chronik::main {

Status AddLinks(const FeatureHost& host) {
  const auto plugin = std::make_shared<link::LinkPlugin>(host.setup, host.plugin_services);
  host.parts.plugins.push_back(plugin);
  const auto open = [&source = *plugin, &home = host.broker.controller().context().executor](
                        const metadata::Link& link) { return std::make_unique<link::LinkSession>(source, home, link); };
  link::Admin& links = host.broker.AddService<link::LinkService>(open, host.resources.link_bytes);

  const auto bound = [&links](auto handler) { return std::bind_front(handler, std::ref(links)); };
  const admin::Listing listing{.title = "Links",
                               .rows = "links",
                               .columns = {{"Link", "name"},
                                           {"State", "state"},
                                           {"Source cluster", "source_cluster"},
                                           {"Read-only topics", "read_only_topics"},
                                           {"Lag", "lag"},
                                           {"Seconds behind", "lag_seconds"}},
                               .is_public = true};
  host.parts.routes.push_back({"GET", "/v1/links", bound(admin::ListLinks), listing});
  host.parts.routes.push_back({"POST", "/v1/links/check", bound(admin::CheckLink)});
  host.parts.routes.push_back({"POST", "/v1/links/create", bound(admin::CreateLink)});
  host.parts.routes.push_back({"POST", "/v1/links/pause", bound(admin::PauseLink)});
  host.parts.routes.push_back({"POST", "/v1/links/update", bound(admin::UpdateLink)});
  host.parts.routes.push_back({"POST", "/v1/links/resume", bound(admin::ResumeLink)});
  host.parts.routes.push_back({"POST", "/v1/links/promote", bound(admin::PromoteLink)});
  host.parts.routes.push_back({"POST", "/v1/links/delete", bound(admin::DeleteLink)});
  return {};
}

}  // namespace chronik::main
