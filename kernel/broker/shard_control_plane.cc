// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/shard_control_plane.h"

#include <utility>

namespace chronik::broker {

void ShardControlPlane::DescribeMetadataQuorum(Callback<Result<model::QuorumReport>> done) {
  controller_.CallFrom(here_, std::move(done),
                       [this](auto answer) { controller_.reporter().DescribeQuorum(std::move(answer)); });
}

void ShardControlPlane::CreateTopics(std::vector<model::NewTopic> topics, bool validate_only,
                                     std::chrono::milliseconds timeout,
                                     Callback<std::vector<model::CreateTopicOutcome>> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, topics = std::move(topics)](auto answer) {
    controller_.topics().CreateTopics(topics, validate_only, timeout, std::move(answer));
  });
}

void ShardControlPlane::DeleteTopics(std::vector<model::TopicDeletion> topics, std::chrono::milliseconds timeout,
                                     Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, topics = std::move(topics)](auto answer) {
    controller_.topics().DeleteTopics(topics, timeout, std::move(answer));
  });
}

void ShardControlPlane::CreatePartitions(std::vector<model::NewPartitions> topics, bool validate_only,
                                         std::chrono::milliseconds timeout, Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, topics = std::move(topics)](auto answer) mutable {
    controller_.topics().CreatePartitions(std::move(topics), validate_only, timeout, std::move(answer));
  });
}

void ShardControlPlane::ChangeTopicConfigs(std::vector<model::TopicConfigChange> changes, bool validate_only,
                                           std::chrono::milliseconds timeout, Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, changes = std::move(changes)](auto answer) mutable {
    controller_.topics().ChangeConfigs(std::move(changes), validate_only, timeout, std::move(answer));
  });
}

void ShardControlPlane::ReassignPartitions(std::vector<model::PartitionMove> moves, std::chrono::milliseconds timeout,
                                           Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, moves = std::move(moves)](auto answer) {
    controller_.reassignments().Reassign(moves, timeout, std::move(answer));
  });
}

void ShardControlPlane::ElectLeaders(std::vector<model::PartitionElection> elections, std::chrono::milliseconds timeout,
                                     Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, elections = std::move(elections)](auto answer) mutable {
    controller_.transfers().Elect(std::move(elections), timeout, std::move(answer));
  });
}

void ShardControlPlane::Decommission(NodeId node, std::chrono::milliseconds timeout, Callback<Status> done) {
  controller_.CallFrom(here_, std::move(done), [=, this](auto answer) {
    controller_.decommissioner().SetLeaving(node, true, timeout, std::move(answer));
  });
}

void ShardControlPlane::FinalizeUpgrade(int64_t version, bool validate_only, std::chrono::milliseconds timeout,
                                        Callback<Status> done) {
  controller_.CallFrom(here_, std::move(done), [=, this](auto answer) {
    controller_.upgrades().Finalize(version, validate_only, timeout, std::move(answer));
  });
}

void ShardControlPlane::ChangeBrokerConfigs(std::vector<model::BrokerConfigChange> changes, bool validate_only,
                                            std::chrono::milliseconds timeout, Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [=, this, changes = std::move(changes)](auto answer) mutable {
    controller_.throttles().ChangeBrokerConfigs(std::move(changes), validate_only, timeout, std::move(answer));
  });
}

void ShardControlPlane::ChangeClients(std::vector<metadata::ClientCommand> commands, Callback<Status> done) {
  controller_.CallFrom(here_, std::move(done), [this, commands = std::move(commands)](auto answer) mutable {
    controller_.clients().Change(std::move(commands), std::move(answer));
  });
}

void ShardControlPlane::DescribeStores(Callback<model::StoreReports> done) {
  controller_.CallFrom(here_, std::move(done),
                       [this](auto answer) { controller_.stores().Describe(std::move(answer)); });
}

void ShardControlPlane::ChooseDirectories(std::vector<model::DirectoryChoice> choices, Callback<model::Errors> done) {
  controller_.CallFrom(here_, std::move(done), [this, choices = std::move(choices)](auto answer) {
    controller_.stores().ChooseDirectories(choices, std::move(answer));
  });
}

}  // namespace chronik::broker
