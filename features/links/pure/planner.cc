// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/planner.h"

#include <algorithm>
#include <format>
#include <set>
#include <utility>

#include "features/links/pure/acl_plan.h"
#include "features/links/pure/failback.h"
#include "features/links/pure/topic_configs.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::link {
namespace {

using metadata::LinkPhase;
using metadata::LinkState;

LinkPhase PhaseOf(const metadata::Topic& topic) { return metadata::TopicLinkOf(topic.configs).phase; }

bool AllAre(bool CopyReport::* flag, const metadata::Topic& topic, const Reports& reports) {
  return std::ranges::all_of(topic.partitions, [&](const metadata::Partition& partition) {
    const CopyReport report = reports.Of(partition.group);
    return report.*flag || report.sealed;
  });
}

// The topics of one round.
struct TopicSurvey {
  CopiedTopics copied;
  std::set<std::string> unsettled;  // they differ from the catalog in more than records and offsets
};

model::NewTopic NewCopy(const Round& round, const std::string& name, const Catalog::Topic& source, Plan& plan) {
  const metadata::ConfigMap configs = FollowConfigs(name, source, {}, round.defaults, plan.remarks.notes).set;
  return {name,
          source.partitions,
          -1,
          {},
          {configs.begin(), configs.end()},
          metadata::ConfigsOf({round.link.name, source.id, LinkPhase::kCopying})};
}

// Returns whether the copy needs no change.
bool FollowTopic(const Round& round, const metadata::Topic& local, const Catalog::Topic& source, Plan& plan) {
  const bool grows = source.partitions > std::ssize(local.partitions);
  if (grows) plan.partitions.push_back({local.name, source.partitions, {}, true});
  metadata::SetTopicConfigs change =
      FollowConfigs(local.name, source, local.configs, round.defaults, plan.remarks.notes);
  if (change.set.empty() && change.remove.empty()) return !grows;
  change.id = local.id;
  if (const Status fits = metadata::CheckTiering(metadata::ChangedConfigs(local.configs, change), true); fits.ok()) {
    plan.commands.emplace_back(std::move(change));
  } else {
    plan.remarks.problems.push_back(std::format("topic '{}': {}", local.name, fits.error().message));
  }
  return false;
}

TopicSurvey PlanTopics(const Round& round, Plan& plan) {
  const LeftBehind left = LeftBehindBy(round.image, round.link.name);
  TopicSurvey survey;
  for (const auto& [name, source] : round.catalog.topics) {
    const metadata::TopicPtr local = round.image.FindTopic(name);
    const metadata::TopicLink own = local ? metadata::TopicLinkOf(local->configs) : metadata::TopicLink();
    if (metadata::IsInternalTopic(name) ||
        (source.origin.contains(metadata::kLeftBehindConfig) && own.link != round.link.name))
      continue;
    if (OwnerOfName(round.image, round.link.name, name) == metadata::Owner::kCluster) continue;
    if (!local || (round.link.failback && IsOriginOf(*local, source))) {
      Succeed(round, left, source, plan.topics.emplace_back(NewCopy(round, name, source, plan)), plan);
      plan.arriving.insert(name);
    } else if (own.link != round.link.name) {
      plan.remarks.problems.push_back(std::format(
          "topic '{}' exists here already{}", name,
          round.link.failback ? ", and the source's is no promoted copy of it; delete or exclude it"
                              : "; delete or exclude it, or if the source took it over from here, say --failback"));
      plan.stuck.insert(name);
    } else if (IsCopied(own.phase) && own.source_id == source.id) {
      survey.copied[name] = local;
      if (!FollowTopic(round, *local, source, plan)) survey.unsettled.insert(name);
    }
  }
  survey.unsettled.insert(plan.arriving.begin(), plan.arriving.end());
  PlanLeftBehind(round, left, plan);
  return survey;
}

// Names the topics that the catalog lacks, and frees the names that the link no longer needs.
void PlanMissing(const Round& round, TopicSurvey& survey, Plan& plan) {
  const Catalog& catalog = round.catalog;
  const std::set<std::string> moved = metadata::MovedTopics(round.image, round.link.name);
  for (const std::string& name : catalog.unread_topics) {
    if (moved.contains(name)) continue;
    plan.remarks.problems.push_back(std::format(
        "topic '{}' cannot be described at the source; allow `describe_configs` there, or exclude the topic", name));
    survey.unsettled.insert(name);
  }
  for (const metadata::TopicPtr& topic : TopicsOf(round.image, round.link.name)) {
    if (moved.contains(topic->name) || survey.copied.contains(topic->name) ||
        !survey.unsettled.insert(topic->name).second)
      continue;
    const char* const why = catalog.topics.contains(topic->name)
                                ? "was replaced or restored at the source; delete it here to copy it again"
                                : "is gone at the source, or no longer selected; delete it here";
    plan.remarks.problems.push_back(
        std::format("topic '{}' {}, or promote it with --topic and --accept-loss", topic->name, why));
  }
  metadata::ChangeClaims freed{round.link.name};
  for (const auto& [name, owner] : metadata::ClaimsOf(round.image, round.link.name).topics) {
    if (owner == metadata::Owner::kLink && !catalog.topics.contains(name) && !catalog.unread_topics.contains(name) &&
        !round.image.FindTopic(name))
      freed.topics[name] = metadata::Owner::kNone;
  }
  if (!freed.topics.empty()) plan.commands.emplace_back(metadata::ChangeClients{{std::move(freed)}});
}

// All draining topics that are not stuck are sealed together, which keeps transactions among them whole.
void PlanSeals(const Round& round, const std::set<std::string>& unsettled, Plan& plan) {
  const bool whole = round.link.state == LinkState::kPromoting;
  if (whole && !std::ranges::includes(plan.stuck, unsettled)) return;
  std::vector<metadata::Command> seals;
  for (const metadata::TopicPtr& topic : TopicsOf(round.image, round.link.name)) {
    const LinkPhase phase = PhaseOf(*topic);
    if (whole && phase == LinkPhase::kCopying) return;
    if (phase != LinkPhase::kDraining || plan.stuck.contains(topic->name)) continue;
    if (unsettled.contains(topic->name) || !AllAre(&CopyReport::drained, *topic, round.reports)) return;
    seals.emplace_back(metadata::SetLinkPhase(topic->id, LinkPhase::kSealing));
  }
  if (whole && plan.stuck.empty())
    seals = {metadata::ChangeClients{{metadata::SetLinkState(round.link.name, LinkState::kEnded)}}};
  plan.commands.insert(plan.commands.end(), seals.begin(), seals.end());
}

metadata::ConfigMap ReportedCuts(const metadata::Topic& topic, const Reports& reports) {
  std::vector<metadata::Cut> cuts;
  for (const metadata::Partition& partition : topic.partitions) {
    const std::optional<metadata::Cut> cut = reports.Of(partition.group).cut;
    if (!cut) return {};
    cuts.push_back(*cut);
  }
  return ConfigsOfCuts(cuts);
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
    if (next == phase) continue;
    metadata::SetTopicConfigs change = metadata::SetLinkPhase(topic->id, next);
    if (next == LinkPhase::kPromoted) change.set.merge(ReportedCuts(*topic, reports));
    commands.emplace_back(std::move(change));
  }
  return commands;
}

Plan Planner::OnCatalog(const Round& round) {
  Plan plan;
  plan.remarks = {round.catalog.problems, round.catalog.notes};
  TopicSurvey survey = PlanTopics(round, plan);
  PlanMissing(round, survey, plan);
  FindStuck(round, survey.unsettled, plan);
  plan.whole = survey.unsettled.empty();
  const bool adds_acls = round.link.acls && PlanAcls(round, plan);

  // A promotion needs a catalog that was read after the topics began to drain.
  std::map<TopicId, LinkPhase> phases;
  for (const metadata::TopicPtr& topic : TopicsOf(round.image, round.link.name)) phases[topic->id] = PhaseOf(*topic);
  const bool same_phases = std::exchange(phases_, phases) == phases;
  if (!same_phases) offsets_.SendAllAgain();
  survey.unsettled.merge(offsets_.OnCatalog(round, survey.copied, plan));
  survey.unsettled.merge(group_configs_.OnCatalog(round, survey.copied, offsets_, plan));
  if (same_phases && !adds_acls && round.catalog.problems.empty()) PlanSeals(round, survey.unsettled, plan);
  return plan;
}

void Planner::FindStuck(const Round& round, const std::set<std::string>& unsettled, Plan& plan) {
  std::erase_if(unsettled_since_, [&](const auto& topic) { return !unsettled.contains(topic.first); });
  for (const std::string& name : unsettled) {
    if (round.now - unsettled_since_.try_emplace(name, round.now).first->second >= kStuckAfter) plan.stuck.insert(name);
  }
  const auto is_stuck = [&](const metadata::Partition& partition) { return round.reports.Of(partition.group).stuck; };
  for (const metadata::TopicPtr& topic : TopicsOf(round.image, round.link.name)) {
    if (IsCopied(PhaseOf(*topic)) && std::ranges::any_of(topic->partitions, is_stuck)) plan.stuck.insert(topic->name);
  }
}

}  // namespace chronik::link
