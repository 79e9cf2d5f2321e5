// SPDX-License-Identifier: Apache-2.0
// Connects the broker's reports to the HTTP listener.
#include "kernel/admin/cluster_metrics.h"
#include "kernel/base/version.h"
#include "kernel/config/scope.h"
#include "kernel/config/warnings.h"
#include "kernel/main/node_impl.h"
#include "kernel/main/process_metrics.h"

namespace chronik::main {
namespace {

// A URL in an ordinary option may hold a password, as in https://user:password@host.
std::string WithoutUserInfo(std::string text) {
  constexpr std::string_view kSchemeEnd = "://";
  for (size_t host = text.find(kSchemeEnd); host != text.npos; host = text.find(kSchemeEnd, host)) {
    host += kSchemeEnd.size();
    const size_t at = text.rfind('@', text.find(kSchemeEnd, host));
    if (at != text.npos && at >= host) text.replace(host, at - host, "***");
  }
  return text;
}

}  // namespace

admin::ProgramFacts Node::Impl::Facts() const {
  admin::ProgramFacts out{CHRONIK_VERSION, {}};
  out.disk_space = broker->settings().disk_space;
  out.retired = [this] { return retired.load(); };
  out.accepts_acls = rights->AcceptsAcls();
  out.find_unreached = std::bind_front(&RightsGuard::FindUnreached, rights);
  out.commit = SourceCommit();
  std::map<std::string, host::LoadedPluginPtr> plugins = setup.plugins;
  for (size_t i = 0; i < other_stores.size(); ++i)
    plugins[setup.settings.stores[i].plugin.kind] = setup.store_plugins[i];
  for (const auto& [kind, plugin] : plugins) {
    admin::PluginFacts facts{kind, plugin->path.string(), plugin->id, plugin->version, plugin->vendor, {}};
    for (const host::PluginInterface& i : plugin->interfaces) facts.interfaces.push_back({i.id, i.size});
    facts.failure = [this, of = kind] { return FailureOf(of); };
    for (size_t i = 0; i < other_stores.size(); ++i) {
      if (setup.settings.stores[i].plugin.kind == kind) facts.failure = other_stores[i]->options({}).failure;
    }
    out.plugins.push_back(std::move(facts));
  }
  for (const config::Entry& entry : setup.config.entries()) {
    out.settings.push_back({entry.spec.name(), WithoutUserInfo(config::FormatValue(entry.spec, entry.value)),
                            entry.origin.where, entry.origin.layer == config::Origin::Layer::kDefault,
                            config::NameOf(entry.spec.scope)});
  }
  out.warnings = config::Warnings(setup.config);
  out.http_address = HttpAddress();
  const config::BrokerSettings& b = setup.settings.broker;
  std::vector<config::Listener> bound = BoundListeners();
  if (b.default_listener) bound.front().advertised = b.advertised_listener.value_or(config::HostPort{});
  for (const config::Listener& listener : bound) {
    const config::HostPort& address = listener.advertised.empty() ? listener.listen : listener.advertised;
    out.listeners.push_back({listener.name, listener.protocol, address.ToString()});
  }
  return out;
}

std::string Node::Impl::HttpAddress() const {
  char where[128] = "";
  const bool works = exporter && exporter->failure().empty();
  return works && exporter.table().bound_address(exporter.self(), where, sizeof where) >= 0 ? where : "";
}

// Before the broker starts, so that a node that waits for its cluster shows why.
void Node::Impl::PublishStatus() {
  const auto for_metrics = std::make_shared<admin::StatusSource>(broker->admin(), admin::StatusSource::Options{});
  metrics.SetCollector(
      [for_metrics, process = ExportProcessMetrics(metrics), disk_space = broker->settings().disk_space] {
        std::vector<host::GaugeFamily> families;
        if (const auto status = for_metrics->Get()) {
          families = admin::ClusterMetrics(*status);
          const std::chrono::duration<double> age = std::chrono::steady_clock::now() - status->taken;
          families.push_back(
              {"chronik_cluster_status_age_seconds", "Age of the cluster and group gauges", {{{}, age.count()}}});
        }
        if (const model::DiskSpace space = disk_space(); space.total_bytes >= 0) {
          families.push_back({"chronik_disk_total_bytes",
                              "Size of the data directory's file system",
                              {{{}, static_cast<double>(space.total_bytes)}}});
          families.push_back({"chronik_disk_available_bytes",
                              "Free space of the data directory's file system",
                              {{{}, static_cast<double>(space.usable_bytes)}}});
        }
        families.push_back({"chronik_build_info",
                            "Always 1; the labels name this node's software",
                            {{{{"version", CHRONIK_VERSION}, {"commit", SourceCommit()}}, 1}}});
        return families;
      });
  metrics.SetPages(features.pages);
}

void Node::Impl::WithdrawStatus() {
  metrics.SetCollector(nullptr);
  metrics.SetPages(nullptr);
}

}  // namespace chronik::main
