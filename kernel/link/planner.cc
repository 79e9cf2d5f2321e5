// SPDX-License-Identifier: Apache-2.0
#include "kernel/link/planner.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "kernel/link/topic_configs.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::link {
namespace {

using metadata::LinkPhase;
using metadata::LinkState;

// Offsets are committed again even if they have not changed, so that they do not expire.
constexpr std::chrono::minutes kRenewalInterval{10};
constexpr size_t kAclsPerCommand = 200;

LinkPhase PhaseOf(const metadata::Topic& topic) { return metadata::TopicLinkOf(topic.configs).phase; }

bool AllAre(bool CopyReport::* flag, const metadata::Topic& topic, const Reports& reports) {
  return std::ranges::all_of(topic.partitions, [&](const metadata::Partition& partition) {
    const CopyReport report = reports.Of(partition.group);
    return report.*flag || report.sealed;
  });
}

// Returns whether `local` is being copied from `source`.
bool PlanTopic(const metadata::Link& link, const std::string& name, const Catalog::Topic& source,
               const metadata::TopicPtr& local, Plan& plan) {
  if (!local) {
    const metadata::ConfigMap configs = FollowConfigs(name, source, {}, plan.remarks.notes).set;
    plan.topics.push_back({name,
                           source.partitions,
                           -1,
                           {},
                           {configs.begin(), configs.end()},
                           metadata::ConfigsOf({link.name, source.id, LinkPhase::kCopying})});
    return false;
  }
  const metadata::TopicLink own = metadata::TopicLinkOf(local->configs);
  if (own.link != link.name)
    plan.remarks.problems.push_back("topic '" + name + "' exists here already; delete or exclude it");
  if (own.link != link.name || !IsCopied(own.phase) || own.source_id != source.id) return false;
  if (source.partitions > std::ssize(local->partitions)) plan.partitions.push_back({name, source.partitions, {}, true});
  metadata::SetTopicConfigs change = FollowConfigs(name, source, local->configs, plan.remarks.notes);
  change.id = local->id;
  if (const Status fits = metadata::CheckTiering(metadata::ChangedConfigs(local->configs, change), true); !fits.ok()) {
    plan.remarks.problems.push_back("topic '" + name + "': " + fits.error().message);
  } else if (!change.set.empty() || !change.remove.empty()) {
    plan.commands.emplace_back(std::move(change));
  }
  return true;
}

// No ACL is removed, because one that the source lacks may be this cluster's own.
void PlanAcls(const metadata::MetadataImage& image, std::set<metadata::Acl> missing, Plan& plan) {
  const auto is_about_cluster = [](const metadata::Acl& acl) {
    return acl.resource.type == metadata::ResourceType::kCluster;
  };
  if (const size_t count = std::erase_if(missing, is_about_cluster))
    plan.remarks.notes.push_back(std::to_string(count) + " ACLs on the cluster itself are not copied");
  image.clients().acls.ForEach([&](const metadata::Acl& acl) {
    if (missing.erase(acl) == 0 && !is_about_cluster(acl))
      plan.remarks.notes.push_back("an ACL of " + acl.principal + " on '" + acl.resource.name + "' exists only here");
  });
  while (!missing.empty()) {
    metadata::ChangeAcls change;
    while (!missing.empty() && change.add.size() < kAclsPerCommand)
      change.add.push_back(missing.extract(missing.begin()).value());
    plan.commands.emplace_back(metadata::ChangeClients{{std::move(change)}});
  }
}

}  // namespace

std::vector<metadata::TopicPtr> TopicsOf(const metadata::MetadataImage& image, const std::string& link) {
  std::vector<metadata::TopicPtr> topics;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    if (metadata::TopicLinkOf(topic->configs).link == link) topics.push_back(topic);
  });
  return topics;
}

std::vector<metadata::Command> PlanPhases(const metadata::Link& link, const metadata::MetadataImage& image,
                                          const Reports& reports) {
  std::vector<metadata::Command> commands;
  for (const metadata::TopicPtr& topic : TopicsOf(image, link.name)) {
    const LinkPhase phase = PhaseOf(*topic);
    LinkPhase next = phase;
    if (phase == LinkPhase::kCopying && link.state == LinkState::kPromoting) next = LinkPhase::kDraining;
    if (IsCopied(phase) && link.state == LinkState::kEnded) next = LinkPhase::kSealing;
    if (phase == LinkPhase::kSealing && AllAre(&CopyReport::sealed, *topic, reports)) next = LinkPhase::kPromoted;
    if (next != phase) commands.emplace_back(metadata::SetLinkPhase(topic->id, next));
  }
  return commands;
}

Plan Planner::OnCatalog(const metadata::Link& link, const metadata::MetadataImage& image, const Catalog& catalog,
                        const Reports& reports, Instant now) {
  Plan plan;
  plan.remarks = {catalog.problems, catalog.notes};
  std::map<std::string, metadata::TopicPtr> copied;
  for (const auto& [name, source] : catalog.topics) {
    if (!metadata::IsInternalTopic(name) && PlanTopic(link, name, source, image.FindTopic(name), plan))
      copied[name] = image.FindTopic(name);
  }
  if (link.acls) PlanAcls(image, catalog.acls, plan);

  // All draining topics are promoted together, which keeps transactions among them whole.
  const bool whole = link.state == LinkState::kPromoting;
  bool ready = catalog.problems.empty() && plan.partitions.empty() && plan.commands.empty() &&
               (!whole || (plan.topics.empty() && plan.remarks.problems.empty()));
  std::map<TopicId, LinkPhase> phases;
  for (const metadata::TopicPtr& topic : TopicsOf(image, link.name)) {
    const LinkPhase phase = phases[topic->id] = PhaseOf(*topic);
    if (phase == LinkPhase::kDraining)
      ready &= copied.contains(topic->name) && AllAre(&CopyReport::drained, *topic, reports);
    ready &= !whole || phase != LinkPhase::kCopying;
  }
  if (std::exchange(phases_, phases) != phases || now >= renewal_) {
    committed_.clear();
    renewal_ = now + kRenewalInterval;
    ready = false;
  }
  if (!PlanOffsets(copied, catalog, reports, plan) || !ready) return plan;

  if (whole)
    plan.commands.emplace_back(metadata::ChangeClients{{metadata::SetLinkState(link.name, LinkState::kEnded)}});
  for (const auto& [topic, phase] : phases) {
    if (!whole && phase == LinkPhase::kDraining)
      plan.commands.emplace_back(metadata::SetLinkPhase(topic, LinkPhase::kSealing));
  }
  return plan;
}

// No offset passes the local end, or its group would skip new records after a forced promotion. Returns whether those
// of the draining topics are all committed.
bool Planner::PlanOffsets(const std::map<std::string, metadata::TopicPtr>& copied, const Catalog& catalog,
                          const Reports& reports, Plan& plan) {
  bool at_rest = true;
  for (const auto& [group, offsets] : catalog.groups) {
    for (auto [name, committed] : offsets) {
      const auto topic = copied.find(name.first);
      const auto index = static_cast<size_t>(name.second);
      if (topic == copied.end() || index >= topic->second->partitions.size()) continue;
      const CopyReport report = reports.Of(topic->second->partitions[index].group);
      committed.offset = std::min(committed.offset, report.end);
      const Catalog::Offsets& known = committed_[group];
      if (report.sealed || committed.offset < Offset(0) || (known.contains(name) && known.at(name) == committed))
        continue;
      plan.offsets[group][name] = committed;
      at_rest &= PhaseOf(*topic->second) != LinkPhase::kDraining;
    }
  }
  return at_rest;
}

void Planner::OnCommitted(const std::string& group, const Catalog::Offsets& offsets) {
  for (const auto& [name, committed] : offsets) committed_[group][name] = committed;
}

}  // namespace chronik::link
