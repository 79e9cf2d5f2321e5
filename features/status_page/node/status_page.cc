// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/status_page.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "features/status_page/node/elements.h"
#include "features/status_page/node/group_page.h"
#include "kernel/base/size_text.h"

namespace chronik::admin {
namespace {

using model::PartitionReport;

constexpr std::string_view kTopicPath = "/topics/";
// The overview lists this much, problems first, so that its size does not grow with the cluster.
constexpr size_t kRowsMax = 500;
constexpr size_t kReasonRowsMax = 20;
constexpr size_t kTopicPartitionRowsMax = 10000;

constexpr std::string_view kHead = R"html(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src data:">
<meta http-equiv="refresh" content="10"><link rel="icon" href="data:,">
<style>
:root{color-scheme:light dark;--page:#f6f7f9;--card:#fff;--text:#1b1f24;--dim:#59636e;--line:#dfe3e8;
  --good:#17692f;--bad:#b3261e;--link:#0b57d0}
@media(prefers-color-scheme:dark){:root{--page:#101317;--card:#191d23;--text:#e6e9ee;--dim:#9aa4b0;--line:#2d343d;
  --good:#5fd07d;--bad:#ff8a80;--link:#8ab4f8}}
body{margin:0 auto;padding:20px;max-width:1280px;font:14px/1.45 system-ui,sans-serif;background:var(--page);
  color:var(--text)}
h1{margin:0;font-size:24px}h2{margin:0 0 8px;font-size:16px}p{margin:4px 0;color:var(--dim)}a{color:var(--link)}
section,.tiles div{margin-top:14px;padding:12px 16px;background:var(--card);border:1px solid var(--line);
  border-radius:8px;overflow-x:auto}
.tiles{display:flex;flex-wrap:wrap;gap:0 14px}.tiles div{flex:1 1 120px}.tiles b{font-size:22px}
table{width:100%;border-collapse:collapse;font-variant-numeric:tabular-nums}
th{color:var(--dim);font-weight:500}th,td{padding:4px 16px 4px 0;text-align:left;white-space:nowrap}
td{border-top:1px solid var(--line)}
svg{display:block;width:100%;height:40px;overflow:visible;border-bottom:1px solid var(--line)}
polyline{fill:none;stroke:var(--link);stroke-width:1.5;stroke-linejoin:round;vector-effect:non-scaling-stroke}
.good{color:var(--good)}.bad{color:var(--bad);font-weight:600}
</style>
)html";

// The partitions that health names, so that the page, the metrics and chronikctl agree.
struct Troubles {
  explicit Troubles(const std::vector<Reason>& reasons) {
    for (const Reason& reason : reasons) {
      const std::string_view kind = reason.kind;
      if (kind == "offline" || kind == "leaderless") offline.emplace(reason.topic, reason.partition);
      if (kind == "under_replicated" || kind == "under_min_isr")
        under_replicated.emplace(reason.topic, reason.partition);
    }
  }
  bool IsOffline(const PartitionReport& p) const { return offline.contains({p.topic, p.partition.value}); }
  bool IsUnderReplicated(const PartitionReport& p) const {
    return under_replicated.contains({p.topic, p.partition.value});
  }

  std::set<std::pair<std::string_view, int32_t>> offline;
  std::set<std::pair<std::string_view, int32_t>> under_replicated;
};

struct TopicSummary {
  std::string name;
  size_t partitions = 0;
  size_t replicas = 0;
  size_t offline = 0;
  size_t under_replicated = 0;
};

std::vector<TopicSummary> SummarizeTopics(const std::vector<PartitionReport>& partitions, const Troubles& troubles) {
  std::vector<TopicSummary> topics;
  for (const PartitionReport& partition : partitions) {
    if (topics.empty() || topics.back().name != partition.topic)
      topics.push_back({partition.topic, 0, partition.replicas.size()});
    ++topics.back().partitions;
    topics.back().offline += troubles.IsOffline(partition) ? 1 : 0;
    topics.back().under_replicated += troubles.IsUnderReplicated(partition) ? 1 : 0;
  }
  std::ranges::stable_sort(topics, std::greater{}, [](const TopicSummary& topic) {
    return std::tuple(topic.offline > 0, topic.under_replicated > 0, !topic.name.starts_with("__"));
  });
  return topics;
}

Html Tile(const Html& value, const Html& name) {
  return Html::Element("div", Html::Element("b", value) + Html::Element("p", name));
}

// The rates are known from the second view of the page on.
Html Totals(const ClusterUsage& usage) {
  uint64_t stored = 0;
  std::optional<uint64_t> produced;
  std::optional<uint64_t> fetched;
  for (const auto& [topic, one] : usage.topics) {
    stored += one.local_bytes;
    if (one.produced_per_second) produced = produced.value_or(0) + *one.produced_per_second;
    if (one.fetched_per_second) fetched = fetched.value_or(0) + *one.fetched_per_second;
  }
  const auto rate = [](const std::optional<uint64_t>& bytes) { return bytes ? SizeText(*bytes) + "/s" : "-"; };
  const Html scope = usage.missing.empty() ? ", all nodes" : ", without nodes " + ListOf(usage.missing);
  return Html::Element("div class=tiles", Tile(usage.topics.empty() ? "-" : SizeText(stored), "on disks" + scope) +
                                              Tile(rate(produced), "produced" + scope) +
                                              Tile(rate(fetched), "fetched" + scope));
}

Html Tiles(const ClusterStatus& status, size_t topics, const Troubles& troubles) {
  const auto& members = status.cluster.members;
  const auto alive = static_cast<size_t>(std::ranges::count_if(members, &model::MemberReport::alive));
  const bool healthy = status.reasons.empty();
  return Html::Element("div class=tiles", Tile(Judged(healthy, healthy ? "Healthy" : "Unhealthy"), "cluster") +
                                              Tile(Html(alive) + " of " + members.size(), "nodes alive") +
                                              Tile(topics, "topics") + Tile(status.partitions.size(), "partitions") +
                                              Tile(Problems(troubles.offline.size()), "offline") +
                                              Tile(Problems(troubles.under_replicated.size()), "under-replicated"));
}

// One row for each kind, with its first example.
Html Reasons(const char* title, const std::vector<Reason>& reasons) {
  std::map<std::string, size_t> counts;
  std::vector<const Reason*> shown;
  for (const Reason& reason : reasons) {
    if (++counts[reason.kind] == 1 || reason.topic.empty()) shown.push_back(&reason);
  }
  if (shown.empty()) return {};
  return Section(title, {"Reason", "Count", "Example"}, shown, kReasonRowsMax, [&counts](const Reason* r) {
    const Html where =
        r->topic.empty() ? Html() : TopicLink(r->topic) + (r->partition < 0 ? Html() : Html("-") + r->partition) + ": ";
    return Html::Row("td", {Judged(false, r->kind), counts[r->kind], where + r->message});
  });
}

// Prefers the figures that a node reports to its cluster, so that every node's page shows the same size.
Html Disk(model::MemberReport member, NodeId self, const ProgramFacts& facts) {
  if (const auto own =
          member.id == self && member.disk_bytes == 0 && facts.disk_space ? facts.disk_space() : model::DiskSpace();
      own.total_bytes > 0) {
    member.disk_bytes = static_cast<uint64_t>(own.total_bytes);
    member.disk_used_bytes = static_cast<uint64_t>(own.total_bytes - own.usable_bytes);
  }
  if (!member.alive || member.disk_bytes == 0) return "unknown";
  return Html(member.disk_used_bytes * 100 / member.disk_bytes) + " % of " + SizeText(member.disk_bytes);
}

Html Release(const std::string& software) {
  const size_t begin = software.find(' ') + 1;  // "chronik 1.2.3 (commit ...)"
  return software.substr(begin, software.find(' ', begin) - begin);
}

Html Nodes(const ClusterStatus& status, const ProgramFacts& facts) {
  std::map<NodeId, size_t> leaders;
  std::map<NodeId, size_t> replicas;
  for (const PartitionReport& partition : status.partitions) {
    ++leaders[partition.leader.leader];
    for (const NodeId node : partition.replicas) ++replicas[node];
  }
  const model::ClusterReport& cluster = status.cluster;
  return Section("Nodes", {"Node", "State", "Address", "Rack", "Metadata", "Leaders", "Replicas", "Disk", "Version"},
                 cluster.members, kRowsMax, [&](const model::MemberReport& m) {
                   const char* state = !m.alive         ? "down"
                                       : m.stuck        ? "stuck"
                                       : !m.store_works ? "disk hangs"
                                       : !m.ready       ? "not ready"
                                       : m.leaving      ? "leaving"
                                       : m.maintenance  ? "in maintenance"
                                                        : "up";
                   const bool votes = std::ranges::count(cluster.metadata_voters, m.id) != 0;
                   const char* role = cluster.metadata_leader == m.id ? "leader" : votes ? "voter" : "observer";
                   return Html::Row("td", {m.id.value, Judged(m.alive && m.ready && !m.stuck && m.store_works, state),
                                           m.host.empty() ? Html() : Html(m.host) + ":" + m.port, m.rack, role,
                                           leaders[m.id], replicas[m.id], Disk(m, cluster.self, facts),
                                           m.id == cluster.self ? facts.version : Release(m.software)});
                 });
}

Html Datacenters(const model::DatacentersReport& report) {
  return Section("Datacenters", {"Datacenter", "Role", "Nodes", "Connected", "Leaders", "Lag"}, report.datacenters,
                 kRowsMax, [&report](const model::DatacenterReport& d) {
                   const Html lag = d.lag ? Html(std::chrono::ceil<std::chrono::milliseconds>(*d.lag).count()) + " ms"
                                          : Judged(false, "unknown");
                   return Html::Row("td", {d.name, d.name == report.primary ? "primary" : "", ListOf(d.nodes),
                                           Judged(d.connected == d.nodes, d.connected.size()), d.leaders, lag});
                 });
}

Html Moves(const ClusterStatus& status) {
  std::vector<const PartitionReport*> moving;
  for (const PartitionReport& partition : status.partitions) {
    if (!partition.previous.empty()) moving.push_back(&partition);
  }
  if (moving.empty()) return {};
  return Section("Moves", {"Partition", "From", "To", "In sync", "State"}, moving, kReasonRowsMax,
                 [](const PartitionReport* p) {
                   return Html::Row(
                       "td", {TopicLink(p->topic) + "-" + p->partition.value, ListOf(p->previous), ListOf(p->replicas),
                              ListOf(p->in_sync), Judged(!p->move_stalled, p->move_stalled ? "stalled" : "moving")});
                 });
}

Html Archive(const model::ClusterReport& cluster) {
  if (!cluster.has_sink) return {};
  return Section("Archive", {"Node", "State", "Not yet uploaded", "Lag"}, cluster.members, kRowsMax,
                 [](const model::MemberReport& m) {
                   if (!m.archive) return Html::Row("td", {m.id.value, Judged(false, "unknown"), "", ""});
                   const bool works = m.archive->error.empty();
                   return Html::Row("td", {m.id.value, Judged(works, works ? "working" : m.archive->error),
                                           SizeText(m.archive->pending_bytes), Html(m.archive->lag_seconds) + " s"});
                 });
}

Html Overview(const ClusterStatus& status, const ProgramFacts& facts, const PageParts& parts) {
  const Troubles troubles(status.reasons);
  const std::vector<TopicSummary> topics = SummarizeTopics(status.partitions, troubles);
  const auto topic_row = [&all = parts.usage.topics](const TopicSummary& t) {
    const auto rate = [](const std::optional<uint64_t>& bytes) { return bytes ? SizeText(*bytes) + "/s" : ""; };
    const bool known = all.contains(t.name);
    const TopicUsage usage = known ? all.at(t.name) : TopicUsage();
    return Html::Row(
        "td", {TopicLink(t.name), t.partitions, t.replicas, Problems(t.offline), Problems(t.under_replicated),
               known ? SizeText(usage.local_bytes) : "unknown", known ? SizeText(usage.archived_bytes) : "unknown",
               rate(usage.produced_per_second), rate(usage.fetched_per_second)});
  };
  const std::vector<NodeId>& missing = parts.usage.missing;
  const auto plugin_row = [](const PluginFacts& plugin) {
    const std::string failure = plugin.failure ? plugin.failure() : "";
    return Html::Row("td", {plugin.kind, plugin.id, plugin.version, plugin.vendor,
                            Judged(failure.empty(), failure.empty() ? "running" : failure)});
  };
  return Tiles(status, topics.size(), troubles) + Reasons("Why the cluster is unhealthy", status.reasons) +
         Reasons("Warnings", Warnings(status.cluster, status.partitions)) + Totals(parts.usage) +
         Html::Element("div class=tiles", parts.graphs) +
         (status.cluster.datacenters.datacenters.empty() ? Html() : Datacenters(status.cluster.datacenters)) +
         Nodes(status, facts) + Moves(status) + Archive(status.cluster) +
         Section(
             missing.empty() ? "Topics" : "Topics (sizes and rates lack nodes " + ListOf(missing) + ")",
             {"Topic", "Partitions", "Replicas", "Offline", "Under-replicated", "On disks", "Archived", "In", "Out"},
             topics, kRowsMax, topic_row) +
         GroupsSection(status.groups) + parts.listings +
         Section("Plugins of this node", {"Kind", "Plugin", "Version", "Vendor", "State"}, facts.plugins, kRowsMax,
                 plugin_row);
}

std::optional<Html> Partitions(const ClusterStatus& status, std::string_view topic) {
  std::vector<const PartitionReport*> partitions;
  for (const PartitionReport& partition : status.partitions) {
    if (partition.topic == topic) partitions.push_back(&partition);
  }
  if (partitions.empty()) return std::nullopt;
  const auto row = [troubles = Troubles(status.reasons)](const PartitionReport* p) {
    const Html moving = p->previous.empty() ? "" : " (moving from " + ListOf(p->previous) + ")";
    return Html::Row("td",
                     {p->partition.value, troubles.IsOffline(*p) ? Judged(false, "none") : Html(p->leader.leader.value),
                      p->leader.epoch, Html(ListOf(p->replicas)) + moving,
                      Judged(!troubles.IsUnderReplicated(*p), ListOf(p->in_sync)),
                      p->local ? Html(p->local->log_start_offset.value) : Html(),
                      p->local ? Html(p->local->high_watermark.value) : Html()});
  };
  return Html::Element("p", Html::Link("../", "Back to the overview")) +
         Section(Html("Partitions of ") + std::string(topic),
                 {"Partition", "Leader", "Epoch", "Replicas", "In sync", "Log start here", "High watermark here"},
                 partitions, kTopicPartitionRowsMax, row);
}

std::optional<Html> ContentOf(std::string_view path, const ClusterStatus& status, const ProgramFacts& facts,
                              const PageParts& parts) {
  if (path == "/") return Overview(status, facts, parts);
  if (path.starts_with(kTopicPath)) return Partitions(status, path.substr(kTopicPath.size()));
  const model::GroupReport* const group = GroupAt(path, status.groups);
  if (group == nullptr) return std::nullopt;
  return GroupPage(*group, parts.positions);
}

Html Subtitle(const ClusterStatus& status, const ProgramFacts& facts) {
  constexpr int64_t kStaleSeconds = 3;
  const int64_t age = std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now() - status.taken).count();
  const std::string& id = status.cluster.cluster_id;
  const Html stale =
      age < kStaleSeconds ? Html() : Judged(false, Html(" The broker is slow; this is ") + age + " s old.");
  return Html::Element("p", Html("Cluster ") + (id.empty() ? "(not formed yet)" : id) + " as node " +
                                status.cluster.self.value + " sees it. Version " + facts.version + " (commit " +
                                facts.commit + "). Cluster version " + status.cluster.cluster_version + "." + stale);
}

}  // namespace

bool IsStatusPath(std::string_view path) {
  return path == "/" || path.starts_with(kTopicPath) || path.starts_with(kGroupPath);
}

std::optional<std::string> RenderStatusPage(std::string_view path, const ClusterStatus* status,
                                            const ProgramFacts& facts, const PageParts& parts) {
  Html body = Html::Element("h1", "chronik");
  if (status == nullptr) {
    body += Html::Element("p", "The broker does not answer yet.");
  } else {
    const std::optional<Html> content = ContentOf(path, *status, facts, parts);
    if (!content) return std::nullopt;
    body += Subtitle(*status, facts) + *content;
  }
  const Html title =
      Html::Element("title", status != nullptr && status->reasons.empty() ? "chronik" : "chronik: unhealthy");
  return std::string(kHead) + title.markup() + "</head>" + Html::Element("body", body).markup() + "</html>\n";
}

}  // namespace chronik::admin
