// SPDX-License-Identifier: Apache-2.0
// Adds the status page to a node. It shows the listings of the features before it in features/all.h.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "features/node.h"
#include "features/status_page/node/group_page.h"
#include "features/status_page/node/inventory.h"
#include "features/status_page/node/listing_source.h"
#include "features/status_page/node/node_graphs.h"
#include "features/status_page/node/status_page.h"

namespace chronik::main {
namespace {

bool IsSecured(const FeatureHost& host) {
  return host.setup.settings.security.authorization ||
         std::ranges::any_of(host.facts.listeners, [](const auto& one) { return one.protocol != "plaintext"; });
}

admin::Routes RoutesWithListings(const FeatureHost& host) {
  admin::Routes routes = host.parts.routes;
  admin::Append(routes, admin::KernelListings(host.broker));
  std::erase_if(routes, [](const admin::Route& route) { return !route.options.listing; });
  return routes;
}

}  // namespace

Status AddStatusPage(const FeatureHost& host) {
  using enum admin::NodeParts::Nodes;
  admin::Routes tables = RoutesWithListings(host);
  const admin::Route usage = admin::UsagePart(host.broker.admin());
  admin::Routes served = admin::GroupParts(host.broker);
  admin::Append(served, tables);
  served.push_back(usage);
  auto& parts = host.broker.AddService<admin::NodeParts>(std::move(served));
  for (admin::Route& table : tables) {
    const std::optional<admin::Listing> listing = table.options.listing;
    if (listing && listing->of_each_node) table = parts.Merged(kAll, table, listing->rows);
  }
  // This node's usage comes with its status, which saves a second report of all partitions.
  tables.push_back(parts.Merged(kOthers, usage, "rows"));

  const auto listings = std::make_shared<admin::ListingSource>(tables, parts.threads(), IsSecured(host));
  const auto source = std::make_shared<admin::StatusSource>(
      host.broker.admin(), admin::StatusSource::Options{.groups_of_all_brokers = true});
  const auto graphs = std::make_shared<admin::NodeGraphs>(*host.plugin_services.metrics, *host.plugin_services.tasks);
  host.parts.pages = [source, graphs, listings, &parts,
                      facts = host.facts](std::string_view path) -> std::optional<std::string> {
    if (!admin::IsStatusPath(path)) return std::nullopt;
    if (path == "/") listings->Refresh();  // first, so that the two timeouts overlap
    const auto status = source->Get();
    admin::PageParts more;
    if (path == "/") more = {graphs->Render(), listings->Render()};
    if (path == "/" && status) more.usage = admin::SumUsage(status->usage, listings->BodyOf(admin::kUsagePart));
    const model::GroupReport* const group = status ? admin::GroupAt(path, status->groups) : nullptr;
    if (group != nullptr && group->type != "share") more.positions = admin::PositionsOf(parts, group->id);
    return admin::RenderStatusPage(path, status.get(), facts, more);
  };
  return {};
}

}  // namespace chronik::main
