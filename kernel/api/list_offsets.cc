// SPDX-License-Identifier: Apache-2.0
// ListOffsets (key 2): earliest, latest, by timestamp, and the record with the largest timestamp.
#include "kernel/protocol/generated/list_offsets.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {
namespace {

constexpr int16_t kFirstWithOffsetNotAvailable = 5;
constexpr int32_t kDebuggingReplicaId = -2;

// Clients give up at an error that their version does not have.
int16_t CodeFor(int16_t version, const std::optional<Error>& error) {
  const bool unknown = error && error->code == ErrorCode::kOffsetNotAvailable && version < kFirstWithOffsetNotAvailable;
  return unknown ? ToCode(ErrorCode::kLeaderNotAvailable) : ToCode(error);
}

int16_t FirstVersionWith(int64_t timestamp) {
  switch (timestamp) {
    case model::kMaxTimestamp: return 7;
    case model::kEarliestLocalTimestamp: return 8;
    case model::kLatestTieredTimestamp: return 9;
    case model::kEarliestPendingUploadTimestamp: return 11;
    default: return 0;
  }
}

using Name = std::pair<std::string_view, int32_t>;

// Each of them could cost as much as the first.
std::set<Name> NamedAgain(const protocol::ListOffsetsRequest& request) {
  std::map<std::string_view, std::vector<int32_t>> named;
  for (const auto& topic : request.topics) {
    std::vector<int32_t>& indexes = named[topic.name];
    for (const auto& partition : topic.partitions) indexes.push_back(partition.partition_index);
  }
  std::set<Name> again;
  for (auto& [topic, indexes] : named) {
    std::ranges::sort(indexes);
    for (size_t i = 1; i < indexes.size(); ++i) {
      if (indexes[i] == indexes[i - 1]) again.emplace(topic, indexes[i]);
    }
  }
  return again;
}

}  // namespace

void HandleListOffsets(CallPtr call) {
  protocol::ListOffsetsRequest request;
  if (!call->Decode(&request)) return;
  protocol::ListOffsetsResponse response;
  std::vector<std::pair<size_t, size_t>> places;
  std::vector<model::ListOffsetItem> items;
  const std::set<Name> named_again = NamedAgain(request);
  const metadata::ImagePtr image = call->broker.cluster.image();
  for (const auto& topic : request.topics) {
    auto& out_topic = response.topics.emplace_back();
    out_topic.name = topic.name;
    const auto found = FindTopic(*image, false, {}, topic.name);
    const int16_t denied = call->access.Check(kDescribeTopic, topic.name);
    for (const auto& partition : topic.partitions) {
      auto& out = out_topic.partitions.emplace_back();
      out.partition_index = partition.partition_index;
      if (denied == 0 && named_again.contains({topic.name, partition.partition_index})) {
        out.error_code = protocol::ToInt16(protocol::KafkaError::kInvalidRequest);
        continue;
      }
      const auto ref =
          found.ok() ? FindPartition(**found, partition.partition_index) : Result<model::PartitionRef>(found.error());
      out.error_code = CodeOfPartition(denied, ref);
      if (denied == 0 && call->version() < FirstVersionWith(partition.timestamp))
        out.error_code = ToCode(ErrorCode::kUnsupportedVersion);
      if (out.error_code != 0) continue;
      places.emplace_back(response.topics.size() - 1, out_topic.partitions.size() - 1);
      items.push_back({*ref, partition.timestamp, partition.current_leader_epoch, request.isolation_level == 1,
                       request.replica_id == kDebuggingReplicaId});
    }
  }
  broker::Broker& broker = call->broker;
  broker.data.ListOffsets(std::move(items),
                          [call = std::move(call), response = std::move(response),
                           places = std::move(places)](std::vector<model::ListOffsetOutcome> outcomes) mutable {
                            for (size_t i = 0; i < outcomes.size(); ++i) {
                              auto& out = response.topics[places[i].first].partitions[places[i].second];
                              out.error_code = CodeFor(call->version(), outcomes[i].error);
                              out.offset = outcomes[i].offset.value;
                              out.timestamp = outcomes[i].timestamp_ms;
                              out.leader_epoch = outcomes[i].leader_epoch;
                            }
                            call->Reply(response);
                          });
}

}  // namespace chronik::api
