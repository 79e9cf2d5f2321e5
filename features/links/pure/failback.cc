// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/failback.h"

#include <algorithm>
#include <format>

#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::link {
namespace {

constexpr size_t kNameSuffixBytesMax = 20;

std::string FreeName(const metadata::MetadataImage& image, const std::string& name) {
  const std::string stem = name.substr(0, metadata::kMaxTopicNameBytes - kNameSuffixBytesMax) + ".left-behind";
  std::string free = stem;
  for (int number = 2; image.FindTopic(free); ++number) free = std::format("{}-{}", stem, number);
  return free;
}

// Compaction may have removed a value here in favour of one behind the cut, or a tombstone at the source.
bool CanSeed(const metadata::Topic& local, const Catalog::Topic& source) {
  const auto policy = source.configs.find("cleanup.policy");
  return !metadata::SettingsOf(local.configs).compact &&
         (policy == source.configs.end() || !policy->second.value.contains("compact"));
}

void AddCuts(const metadata::Topic& old, const Catalog::Topic& source, model::NewTopic& copy, Plan& plan) {
  std::vector<metadata::Cut> cuts = metadata::CutsOf(source.origin);
  const bool seeds = CanSeed(old, source) && !cuts.empty();
  for (metadata::Cut& cut : cuts) cut.last_batch = seeds ? cut.last_batch : 0;
  copy.link_configs.merge(ConfigsOfCuts(cuts));
  plan.remarks.notes.push_back(std::format("topic '{}' fails back: {}{}'", old.name,
                                           seeds ? "only new records are fetched, and those after the cut go to '"
                                                 : "it is fetched whole, and its present records go to '",
                                           copy.link_configs.at(metadata::kSeedNameConfig)));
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

void Succeed(const Round& round, const LeftBehind& left, const Catalog::Topic& source, model::NewTopic& copy,
             Plan& plan) {
  const std::string id = metadata::TopicLinkOf(source.origin).source_id;
  const metadata::TopicPtr present = round.image.FindTopic(copy.name);
  if (!present && !left.contains(id)) return;
  const metadata::Topic& old = present ? *present : *left.at(id);
  copy.link_configs[metadata::kSeedConfig] = id;
  copy.link_configs[metadata::kSeedNameConfig] = present ? FreeName(round.image, old.name) : old.name;
  if (present) AddCuts(old, source, copy, plan);
  for (const auto& [name, value] : old.configs) {
    if (metadata::IsClusterConfig(name)) copy.configs.emplace_back(name, value);
  }
  const size_t replicas = old.partitions.front().replicas.size();
  const auto is_usable = [&](const metadata::Partition& partition) {
    return partition.replicas.size() == replicas && CanTakeReplicas(round.image, partition.replicas);
  };
  if (!std::ranges::all_of(old.partitions, is_usable)) return;
  copy.partition_count = -1;
  for (size_t i = 0; std::cmp_less(i, source.partitions); ++i)
    copy.assignment.push_back(old.partitions[i % old.partitions.size()].replicas);
}

int64_t OffsetsLeftIn(const metadata::Topic& left, const Reports& reports) {
  int64_t offsets = 0;
  for (const metadata::Partition& partition : left.partitions) {
    const int64_t count = reports.Of(partition.group).lag;
    if (count < 0) return -1;
    offsets += count;
  }
  return offsets;
}

void PlanLeftBehind(const Round& round, const LeftBehind& left, Plan& plan) {
  for (const auto& [id, topic] : left) {
    if (OffsetsLeftIn(*topic, round.reports) == 0 && CheckUnprotected(*topic).ok() &&
        MayDeleteTopics(round.image, round.static_configs))
      plan.commands.emplace_back(metadata::DeleteTopic{topic->id});
  }
}

}  // namespace chronik::link
