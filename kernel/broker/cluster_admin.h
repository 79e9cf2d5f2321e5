// SPDX-License-Identifier: Apache-2.0
// Changes the settings of the cluster as a whole, and of this broker's stores. See broker.h for the threading rules.
#pragma once

#include <chrono>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/metadata/client_commands.h"
#include "kernel/model/stores.h"
#include "kernel/model/topic_requests.h"

namespace chronik::broker {

class ClusterAdmin {
 public:
  virtual ~ClusterAdmin() = default;

  // Calls back once it is decided; the broker then loses its replicas, and is removed.
  virtual void Decommission(NodeId node, std::chrono::milliseconds timeout, Callback<Status> done) = 0;

  // Raises the cluster version. kInvalidArgument: it is unknown or lower; kNotEnoughReplicas: a broker blocks it.
  virtual void FinalizeUpgrade(int64_t version, bool validate_only, std::chrono::milliseconds timeout,
                               Callback<Status> done) = 0;

  // Calls back once this broker's image shows the change.
  virtual void ChangeBrokerConfigs(std::vector<model::BrokerConfigChange> changes, bool validate_only,
                                   std::chrono::milliseconds timeout, Callback<model::Errors> done) = 0;
  // Applies all of the commands or none, and calls back once this broker's image shows them.
  virtual void ChangeClients(std::vector<metadata::ClientCommand> commands, Callback<Status> done) = 0;
  virtual void DescribeStores(Callback<model::StoreReports> done) = 0;
  // Begins to move replicas of this broker. kNotFound: no such directory; kNotLeader: no such replica here.
  virtual void ChooseDirectories(std::vector<model::DirectoryChoice> choices, Callback<model::Errors> done) = 0;
};

}  // namespace chronik::broker
