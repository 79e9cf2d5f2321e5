// SPDX-License-Identifier: Apache-2.0
// AlterReplicaLogDirs (key 34): `kafka-reassign-partitions.sh` with `log_dirs`. It answers once the moves are decided.
#include "kernel/protocol/generated/alter_replica_log_dirs.h"

#include "kernel/api/errors.h"

#include "kernel/api/table.h"

namespace chronik::api {
namespace {

int16_t CodeOfDirectoryChoice(const std::optional<Error>& error) {
  if (!error) return 0;
  if (error->code == ErrorCode::kNotFound) return protocol::ToInt16(protocol::KafkaError::kLogDirNotFound);
  if (error->code == ErrorCode::kNotLeader) return protocol::ToInt16(protocol::KafkaError::kReplicaNotAvailable);
  return ToCode(error->code);
}

}  // namespace

void HandleAlterReplicaLogDirs(CallPtr call) {
  protocol::AlterReplicaLogDirsRequest request;
  if (!call->Decode(&request)) return;
  broker::Broker& broker = call->broker;
  const int16_t denied = call->access.Check(kAlterCluster);
  std::map<std::string, std::map<int32_t, std::shared_ptr<const std::string>>> paths;  // the last one counts
  for (auto& directory : request.dirs) {
    const auto path = std::make_shared<const std::string>(std::move(directory.path));
    for (const auto& topic : directory.topics) {
      for (auto& of_topic = paths[topic.name]; const int32_t partition : topic.partitions) of_topic[partition] = path;
    }
  }
  protocol::AlterReplicaLogDirsResponse response;
  std::vector<model::DirectoryChoice> choices;
  for (const auto& [name, partitions] : paths) {
    if (partitions.empty()) continue;
    const auto topic = std::make_shared<const std::string>(name);
    response.results.push_back({name, {}});
    for (const auto& [partition, path] : partitions) {
      response.results.back().partitions.push_back({partition, denied});
      choices.push_back({topic, PartitionId(partition), path});
    }
  }
  if (denied != 0) return call->Reply(response);
  broker.admin.ChooseDirectories(std::move(choices), [call = std::move(call), response = std::move(response)](
                                                         const model::Errors& errors) mutable {
    auto error = errors.begin();
    for (auto& topic : response.results) {
      for (auto& partition : topic.partitions) {
        partition.error_code = CodeOfDirectoryChoice(*error++);
        call->access.NotePart("log directories of replicas",
                              PartitionLabel(topic.topic_name, partition.partition_index), partition.error_code);
      }
    }
    call->Reply(response);
  });
}

}  // namespace chronik::api
