// SPDX-License-Identifier: Apache-2.0
#include "kernel/link/failback.h"

#include <algorithm>

#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::link {
namespace {

constexpr size_t kNameSuffixBytesMax = 20;

std::string FreeName(const metadata::MetadataImage& image, const std::string& name) {
  const std::string stem = name.substr(0, metadata::kMaxTopicNameBytes - kNameSuffixBytesMax) + ".left-behind";
  std::string free = stem;
  for (int number = 2; image.FindTopic(free); ++number) free = stem + "-" + std::to_string(number);
  return free;
}

// Compaction may have removed a value here in favour of one behind the cut, or a tombstone at the source.
bool CanSeed(const metadata::Topic& local, const Catalog::Topic& source) {
  const auto policy = source.configs.find("cleanup.policy");
  return !metadata::SettingsOf(local.configs).compact &&
         (policy == source.configs.end() || policy->second.value.find("compact") == std::string::npos);
}

bool CanTakeReplicas(const metadata::MetadataImage& image, const std::vector<NodeId>& nodes) {
  return std::ranges::all_of(nodes, [&image](NodeId node) {
    const metadata::Broker* const broker = image.FindBroker(node);
    return broker != nullptr && !broker->leaving && !image.IsGivenUp(node);
  });
}

}  // namespace

LeftBehind LeftBehindBy(const metadata::MetadataImage& image, const std::string& link) {
  LeftBehind left;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    const auto by = topic->configs.find(metadata::kLeftBehindConfig);
    if (by != topic->configs.end() && by->second == link) left[topic->id.ToString()] = topic;
  });
  return left;
}

metadata::TopicPtr SeedOf(const metadata::Topic& copy, const LeftBehind& left) {
  const auto id = copy.configs.find(metadata::kSeedConfig);
  return id != copy.configs.end() && left.contains(id->second) ? left.at(id->second) : nullptr;
}

bool IsOriginOf(const metadata::Topic& local, const Catalog::Topic& source) {
  const metadata::TopicLink origin = metadata::TopicLinkOf(source.origin);
  return origin.phase == metadata::LinkPhase::kPromoted && origin.source_id == local.id.ToString();
}

void PlanLeaving(const Round& round, const metadata::Topic& local, const Catalog::Topic& source, Plan& plan) {
  const std::string name = FreeName(round.image, local.name);
  const std::vector<metadata::Cut> cuts = metadata::CutsOf(source.origin);
  plan.commands.emplace_back(metadata::LeaveTopicBehind{local.id, name, round.link.name, ConfigsOfCuts(cuts)});
  plan.remarks.notes.push_back(
      "topic '" + local.name + "' fails back, and its group offsets are replaced by the source's; " +
      (CanSeed(local, source) && !cuts.empty() ? "only new records are fetched, and those behind the cut go to '"
                                               : "it is fetched whole, and its present records go to '") +
      name + "'");
}

void Succeed(const Round& round, const LeftBehind& left, const Catalog::Topic& source, model::NewTopic& copy) {
  const auto found = left.find(metadata::TopicLinkOf(source.origin).source_id);
  if (found == left.end()) return;
  const metadata::Topic& old = *found->second;
  for (const auto& [name, value] : old.configs) {
    if (metadata::IsClusterConfig(name)) copy.configs.emplace_back(name, value);
  }
  if (CanSeed(old, source)) copy.link_configs[metadata::kSeedConfig] = found->first;
  const size_t replicas = old.partitions.front().replicas.size();
  const auto is_usable = [&](const metadata::Partition& partition) {
    return partition.replicas.size() == replicas && CanTakeReplicas(round.image, partition.replicas);
  };
  if (!std::ranges::all_of(old.partitions, is_usable)) return;
  copy.partition_count = -1;
  for (size_t i = 0; std::cmp_less(i, source.partitions); ++i)
    copy.assignment.push_back(old.partitions[i % old.partitions.size()].replicas);
}

void PlanLeftBehind(const Round& round, const LeftBehind& left, Plan& plan) {
  for (const auto& [id, topic] : left) {
    bool known = true;
    int64_t offsets = 0;
    for (const metadata::Partition& partition : topic->partitions) {
      const int64_t count = round.reports.Of(partition.group).lag;
      known &= count >= 0;
      offsets += count;
    }
    // A topic that is still arriving needs its predecessor's configs.
    if (known && offsets == 0 && plan.arriving.empty() && CheckUnprotected(*topic).ok() &&
        MayDeleteTopics(round.image)) {
      plan.commands.emplace_back(metadata::DeleteTopic{topic->id});
    } else {
      plan.remarks.notes.push_back("topic '" + topic->name + "' has " + (known ? std::to_string(offsets) : "the") +
                                   " offsets that the failback has not taken over");
    }
  }
}

}  // namespace chronik::link
