// SPDX-License-Identifier: Apache-2.0
// Changes topics and the placement of their partitions. See broker.h for the threading rules.
#pragma once

#include <chrono>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/model/topic_requests.h"

namespace chronik::broker {

class TopicAdmin {
 public:
  virtual ~TopicAdmin() = default;

  // Calls back once the partitions accept produce requests, or with kTimedOut.
  virtual void CreateTopics(std::vector<model::NewTopic> topics, bool validate_only, std::chrono::milliseconds timeout,
                            Callback<std::vector<model::CreateTopicOutcome>> done) = 0;
  virtual void DeleteTopics(std::vector<model::TopicDeletion> topics, std::chrono::milliseconds timeout,
                            Callback<model::Errors> done) = 0;
  virtual void CreatePartitions(std::vector<model::NewPartitions> topics, bool validate_only,
                                std::chrono::milliseconds timeout, Callback<model::Errors> done) = 0;
  // Calls back once this broker's image shows the change.
  virtual void ChangeTopicConfigs(std::vector<model::TopicConfigChange> changes, bool validate_only,
                                  std::chrono::milliseconds timeout, Callback<model::Errors> done) = 0;
  // Calls back once the moves are committed; the image shows their progress. Errors: kUnknownTopicId,
  // kUnknownPartition, kInvalidReplicaAssignment, kNoReassignmentInProgress.
  virtual void ReassignPartitions(std::vector<model::PartitionMove> moves, std::chrono::milliseconds timeout,
                                  Callback<model::Errors> done) = 0;
  // Calls back once the preferred replicas lead. Errors: kElectionNotNeeded, kPreferredLeaderNotAvailable; and
  // kEligibleLeadersNotAvailable for an unclean election, which is never held.
  virtual void ElectLeaders(std::vector<model::PartitionElection> elections, std::chrono::milliseconds timeout,
                            Callback<model::Errors> done) = 0;
};

}  // namespace chronik::broker
