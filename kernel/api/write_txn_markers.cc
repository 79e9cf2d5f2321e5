// SPDX-License-Identifier: Apache-2.0
// WriteTxnMarkers (key 27): for `kafka-transactions.sh abort` (KIP-664). A transaction can hang after a forced recovery
// or a failover, if the coordinator's log and the partition's have lost different records. Coordinators do not use it.
#include "kernel/protocol/generated/write_txn_markers.h"

#include <format>
#include <string>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

constexpr size_t kMarkersPerRequestMax = 1000;  // each is an append, for four bytes of the request

struct MarkerPlace {
  size_t marker;
  size_t topic;
  size_t partition;
};

// The only internal topic that takes part in transactions is that of the offsets.
Result<model::PartitionRef> FindMarked(const metadata::MetadataImage& image, const std::string& name, int32_t index) {
  const auto found = FindTopic(image, false, {}, name);
  const auto topic = name == "__consumer_offsets" ? found : NotInternal(found);
  return topic.ok() ? FindPartition(**topic, index) : topic.error();
}

}  // namespace

void HandleWriteTxnMarkers(CallPtr call) {
  WriteTxnMarkersRequest request;
  if (!call->Decode(&request)) return;
  const int16_t denied = call->access.Allows(kAlterCluster) ? int16_t{0} : call->access.Check(kClusterActionCluster);
  const metadata::ImagePtr image = call->broker.cluster.image();
  WriteTxnMarkersResponse response;
  std::vector<model::TransactionMarker> markers;
  std::vector<MarkerPlace> places;
  for (const auto& asked : request.markers) {
    auto& out = response.markers.emplace_back();
    out.producer_id = asked.producer_id;
    const bool valid = asked.producer_id >= 0 && asked.producer_epoch >= 0 && asked.coordinator_epoch >= 0;
    for (const auto& topic : asked.topics) {
      out.topics.emplace_back().name = topic.name;
      auto& partitions = out.topics.back().partitions;
      for (const int32_t index : topic.partition_indexes) {
        const Result<model::PartitionRef> ref = valid && markers.size() < kMarkersPerRequestMax
                                                    ? FindMarked(*image, topic.name, index)
                                                    : Error{ErrorCode::kInvalidArgument, ""};
        partitions.push_back({index, CodeOfPartition(denied, ref)});
        if (denied != 0 || !ref.ok()) continue;
        markers.push_back({*ref, ProducerId(asked.producer_id), asked.producer_epoch, asked.coordinator_epoch,
                           asked.transaction_result, asked.transaction_version >= 2});
        places.push_back({response.markers.size() - 1, out.topics.size() - 1, partitions.size() - 1});
        call->access.NoteChange(std::format("{} the transaction of producer {} in {}-{}",
                                            asked.transaction_result ? "commit" : "abort", asked.producer_id,
                                            topic.name, index));
      }
    }
  }
  broker::Broker& broker = call->broker;
  broker.transactions.WriteMarkers(
      std::move(markers), [call = std::move(call), response = std::move(response),
                           places = std::move(places)](const model::Errors& errors) mutable {
        for (size_t i = 0; i < errors.size(); ++i) {
          const MarkerPlace& at = places[i];
          response.markers[at.marker].topics[at.topic].partitions[at.partition].error_code = ToCode(errors[i]);
          call->access.NoteResult(ToCode(errors[i]));
        }
        call->Reply(response);
      });
}

}  // namespace chronik::api
