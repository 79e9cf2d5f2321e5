// SPDX-License-Identifier: Apache-2.0
// DeleteRecords (key 21, KIP-107): moves a partition's log start offset.
#include "kernel/protocol/generated/delete_records.h"

#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/deletion_guard.h"

namespace chronik::api {
namespace {

// Of a topic that is only compacted the newest record of each key stays.
Result<metadata::TopicPtr> RemovesOld(Result<metadata::TopicPtr> found) {
  if (!found.ok()) return found;
  CHRONIK_RETURN_IF_ERROR(metadata::CheckUnprotected(**found));
  if (IsReadOnly(metadata::SettingsOf((*found)->configs).link))
    return Error{ErrorCode::kPolicyViolation, "topic '" + (*found)->name + "' is a read-only copy"};
  const std::string* const policy = metadata::CleanupPolicyOf((*found)->configs);
  if (policy == nullptr || policy->contains("delete")) return found;
  return Error{ErrorCode::kPolicyViolation, "cleanup.policy of '" + (*found)->name + "' is not delete"};
}

}  // namespace

void HandleDeleteRecords(CallPtr call) {
  protocol::DeleteRecordsRequest request;
  if (!call->Decode(&request)) return;
  protocol::DeleteRecordsResponse response;
  std::vector<std::pair<size_t, size_t>> places;
  std::vector<model::DeleteRecordsItem> items;
  const metadata::ImagePtr image = call->broker.cluster.image();
  for (const auto& topic : request.topics) {
    auto& out_topic = response.topics.emplace_back();
    out_topic.name = topic.name;
    const auto found = RemovesOld(NotInternal(FindTopic(*image, false, {}, topic.name)));
    const int16_t denied = call->access.Check(kDeleteTopic, topic.name);
    for (const auto& partition : topic.partitions) {
      auto& out = out_topic.partitions.emplace_back();
      out.partition_index = partition.partition_index;
      out.low_watermark = -1;
      const auto ref =
          found.ok() ? FindPartition(**found, partition.partition_index) : Result<model::PartitionRef>(found.error());
      out.error_code = CodeOfPartition(denied, ref);
      if (out.error_code != 0) continue;
      call->access.NoteChange("topic '" + topic.name + "' partition " + std::to_string(partition.partition_index) +
                              " before offset " + std::to_string(partition.offset));
      places.emplace_back(response.topics.size() - 1, out_topic.partitions.size() - 1);
      items.push_back({*ref, Offset(partition.offset)});
    }
  }
  broker::Broker& broker = call->broker;
  broker.data.DeleteRecords(std::move(items),
                            [call = std::move(call), response = std::move(response),
                             places = std::move(places)](std::vector<model::DeleteRecordsOutcome> outcomes) mutable {
                              for (size_t i = 0; i < outcomes.size(); ++i) {
                                auto& out = response.topics[places[i].first].partitions[places[i].second];
                                out.error_code = ToCode(outcomes[i].error);
                                call->access.NoteResult(out.error_code);
                                out.low_watermark = outcomes[i].log_start_offset.value;
                              }
                              call->Reply(response);
                            });
}

}  // namespace chronik::api
