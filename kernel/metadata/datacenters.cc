// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/datacenters.h"

#include <algorithm>
#include <format>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "kernel/base/mutation.h"
#include "kernel/base/printable.h"
#include "kernel/metadata/config_value.h"

namespace chronik::metadata {
namespace {

std::vector<NodeId> AsyncVoters(const MetadataImage& image, std::vector<NodeId> replicas) {
  const std::string_view home = image.DatacenterOf(replicas.front());
  const auto remote = std::ranges::stable_partition(replicas, [&](NodeId n) { return image.DatacenterOf(n) == home; });
  const size_t at_home = replicas.size() - remote.size();
  replicas.resize(std::min(replicas.size(), at_home % 2 == 0 ? at_home + 1 : at_home));
  return replicas;
}

std::vector<NodeId> SyncVoters(const MetadataImage& image, const std::vector<NodeId>& replicas) {
  std::map<std::string_view, size_t> counts;
  for (const NodeId node : replicas) ++counts[image.DatacenterOf(node)];
  if (counts.size() == 1) return replicas;
  for (auto& [datacenter, count] : counts) {
    const size_t elsewhere = replicas.size() - count;
    count = std::min(count, counts.size() == 2 ? elsewhere : elsewhere - 1);
  }
  std::vector<NodeId> voters;
  for (const NodeId node : replicas) {
    size_t& votes_left = counts[image.DatacenterOf(node)];
    if (votes_left == 0) continue;
    --votes_left;
    voters.push_back(node);
  }
  return voters;
}

// The survivors take over as they are, without a copy, so that the partition is writable as soon as it has a leader.
void MoveToSurvivors(const MetadataImage& image, std::string_view home, Partition* partition) {
  const auto survives = [&image](NodeId node) { return !image.IsGivenUp(node); };
  const std::vector<NodeId> holders = partition->Holders();
  if (std::ranges::all_of(holders, survives) || std::ranges::none_of(holders, survives)) return;
  std::vector<NodeId> replicas = std::ranges::any_of(partition->replicas, survives) ? partition->replicas : holders;
  std::ranges::stable_sort(replicas, {},
                           [&](NodeId node) { return std::pair(!survives(node), image.DatacenterOf(node) != home); });
  if (partition->MoveTo(replicas, LearnersOf(image, replicas))) partition->cause = MoveCause::kDatacenter;
}

// The metadata keeps a voter until its leader has chosen new ones.
void KeepSurvivingVoters(ImageEditor* editor) {
  const MetadataImage& image = editor->image();
  std::vector<NodeId> voters = image.metadata_voters();
  std::erase_if(voters, [&image](NodeId node) { return image.IsGivenUp(node); });
  for (const Broker& broker : image.Brokers()) {
    if (voters.empty() && IsUsable(broker) && broker.datacenter == image.primary_datacenter())
      voters.push_back(broker.id);
  }
  editor->SetMetadataVoters(std::move(voters));
}

Error NoBrokerIn(const std::string& datacenter) {
  return {ErrorCode::kNotFound, "the cluster has no broker in datacenter '" + Printable(datacenter) + "'"};
}

}  // namespace

bool IsUsable(const Broker& broker) { return !broker.datacenter.empty() && !broker.leaving && !broker.given_up; }

bool HasUsableBroker(const MetadataImage& image, std::string_view datacenter) {
  return std::ranges::any_of(image.Brokers(),
                             [&](const Broker& b) { return IsUsable(b) && b.datacenter == datacenter; });
}

std::string HomeOf(const MetadataImage& image, const ConfigMap& topic_configs) {
  const auto named = topic_configs.find(std::string(kHomeDatacenterConfig));
  if (named == topic_configs.end()) return image.primary_datacenter();
  const std::string_view home = TrimConfigValue(named->second);
  return HasUsableBroker(image, home) ? std::string(home) : image.primary_datacenter();
}

std::vector<NodeId> LearnersOf(const MetadataImage& image, const std::vector<NodeId>& replicas) {
  if (!image.stretched()) return {};
  std::vector<NodeId> eligible = replicas;
  std::erase_if(eligible, [&image](NodeId node) { return image.IsGivenUp(node); });
  if (eligible.empty()) return {};
  const bool sync = image.replication_mode() == ReplicationMode::kSync && !CHRONIK_MUTANT(sync_votes_like_async);
  const std::vector<NodeId> voters = sync ? SyncVoters(image, eligible) : AsyncVoters(image, std::move(eligible));
  std::vector<NodeId> learners = replicas;
  std::erase_if(learners, [&voters](NodeId node) { return std::ranges::count(voters, node) != 0; });
  std::ranges::sort(learners);
  return learners;
}

bool LacksHomeReplica(const MetadataImage& image, const std::vector<NodeId>& replicas) {
  if (!image.stretched() || image.replication_mode() != ReplicationMode::kAsync || replicas.size() < 2) return false;
  const std::string_view home = image.DatacenterOf(replicas.front());
  if (std::ranges::count(replicas, home, [&image](NodeId node) { return image.DatacenterOf(node); }) > 1) return false;
  return std::ranges::any_of(image.Brokers(), [&](const Broker& broker) {
    return IsUsable(broker) && broker.datacenter == home && broker.id != replicas.front();
  });
}

Status CheckSpread(const MetadataImage& image, const std::vector<NodeId>& replicas) {
  if (!image.stretched()) return {};
  const auto datacenter_of = [&image](NodeId node) { return image.DatacenterOf(node); };
  for (const Broker& broker : image.Brokers()) {
    if (IsUsable(broker) && std::ranges::count(replicas, broker.datacenter, datacenter_of) == 0)
      return Error{ErrorCode::kInvalidReplicaAssignment, "datacenter '" + broker.datacenter + "' needs a replica, too"};
  }
  if (!LacksHomeReplica(image, replicas)) return {};
  return Error{ErrorCode::kInvalidReplicaAssignment, "the home, datacenter '" +
                                                         std::string(datacenter_of(replicas.front())) +
                                                         "', needs two replicas, or one disk would acknowledge alone"};
}

Error GivenUp() {
  return {ErrorCode::kConfig,
          "a datacenter failover has given up this data directory, which may hold records that the cluster lacks. "
          "Nothing was deleted. To set the data aside and join as a new generation, run: chronikctl cluster rejoin"};
}

Status ApplyTo(ImageEditor* editor, const SetBrokerDatacenter& command) {
  const std::string node = std::format("node {}", command.node.value);
  const Broker* const known = editor->image().FindBroker(command.node);
  if (known == nullptr) return Error{ErrorCode::kNotFound, node + " is not registered"};
  if (command.datacenter.empty()) return Error{ErrorCode::kInvalidArgument, "a datacenter needs a name"};
  if (editor->image().stretched() && !known->datacenter.empty() && known->datacenter != command.datacenter) {
    return Error{ErrorCode::kConfig, std::format("{} is in datacenter '{}', not in '{}'; correct "
                                                 "cluster.datacenters.local, or decommission the node and add it again",
                                                 node, known->datacenter, command.datacenter)};
  }
  Broker broker = *known;
  broker.datacenter = command.datacenter;
  broker.wanted_mode = command.wanted_mode;
  editor->PutBroker(std::move(broker));
  return {};
}

Status ApplyTo(ImageEditor* editor, const StretchCluster& command) {
  const MetadataImage& image = editor->image();
  if (!image.stretched()) {
    if (!HasUsableBroker(image, command.primary)) return NoBrokerIn(command.primary);
    if (std::ranges::any_of(image.Brokers(), [](const Broker& broker) { return broker.datacenter.empty(); }))
      return Error{ErrorCode::kInvalidArgument, "a broker has no datacenter"};
    editor->SetPrimaryDatacenter(command.primary);
  }
  editor->SetReplicationMode(command.mode);
  return {};
}

Status ApplyTo(ImageEditor* editor, const SetPrimaryDatacenter& command) {
  const MetadataImage& image = editor->image();
  if (!image.stretched()) return Error{ErrorCode::kInvalidArgument, "the cluster does not span datacenters"};
  for (const ReplicaId lost : command.given_up) {
    const Broker* const known = image.FindBroker(lost.node());
    if (known == nullptr || known->replica() != lost) continue;
    Broker broker = *known;
    broker.given_up = true;
    editor->PutBroker(std::move(broker));
  }
  if (!HasUsableBroker(image, command.primary)) return NoBrokerIn(command.primary);
  editor->SetPrimaryDatacenter(command.primary);
  if (command.given_up.empty()) return {};
  KeepSurvivingVoters(editor);
  std::vector<Topic> topics;
  image.ForEachTopic([&topics](const TopicPtr& topic) { topics.push_back(*topic); });
  for (Topic& topic : topics) {
    const std::string home = HomeOf(image, topic.configs);
    for (Partition& partition : topic.partitions) MoveToSurvivors(image, home, &partition);
    editor->PutTopic(std::make_shared<const Topic>(std::move(topic)));
  }
  return {};
}

Status ApplyTo(ImageEditor* editor, const SetMetadataVoters& command) {
  const auto may_vote = [editor](NodeId node) {
    const Broker* const broker = editor->image().FindBroker(node);
    const bool anywhere = !editor->image().stretched() && editor->image().cluster_version() >= kPlacementVersion;
    return broker != nullptr && (anywhere ? !broker->leaving : IsUsable(*broker));
  };
  const bool ascending = std::ranges::adjacent_find(command.voters, std::greater_equal{}) == command.voters.end();
  if (command.voters.empty() || !ascending || !std::ranges::all_of(command.voters, may_vote))
    return Error{ErrorCode::kInvalidArgument, "these brokers cannot vote on the metadata"};
  editor->SetMetadataVoters(command.voters);
  return {};
}

}  // namespace chronik::metadata
