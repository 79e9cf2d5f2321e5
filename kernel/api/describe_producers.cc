// SPDX-License-Identifier: Apache-2.0
// DescribeProducers (key 61): what the replicas of partitions remember of producers, for the search for transactions
// that hang (KIP-664).
#include "kernel/protocol/generated/describe_producers.h"

#include <set>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::DescribeProducersResponse;

void Fill(DescribeProducersResponse::PartitionResponse& out, const model::ProducersOutcome& outcome) {
  out.error_code = ToCode(outcome.error);
  out.error_message = ToMessage(outcome.error);
  for (const auto& producer : outcome.producers) {
    out.active_producers.push_back({producer.producer_id.value, producer.epoch, producer.last_sequence,
                                    producer.last_timestamp.time_since_epoch().count(), producer.coordinator_epoch,
                                    producer.open_since.value_or(Offset(-1)).value});
  }
}

}  // namespace

void HandleDescribeProducers(CallPtr call) {
  protocol::DescribeProducersRequest request;
  if (!call->Decode(&request)) return;
  DescribeProducersResponse response;
  std::vector<std::pair<size_t, size_t>> places;
  std::vector<model::PartitionRef> refs;
  std::set<GroupId> seen;  // thousands of producers may be named for the four bytes of a partition's number
  const metadata::ImagePtr image = call->broker.cluster.image();
  for (const auto& topic : request.topics) {
    auto& out_topic = response.topics.emplace_back();
    out_topic.name = topic.name;
    const auto found = FindTopic(*image, false, {}, topic.name);
    const int16_t denied = call->access.Check(kReadTopic, topic.name);
    for (const int32_t index : topic.partition_indexes) {
      const auto ref = found.ok() ? FindPartition(**found, index) : Result<model::PartitionRef>(found.error());
      if (denied == 0 && ref.ok() && !seen.insert(ref->group).second) continue;
      auto& out = out_topic.partitions.emplace_back();
      out.partition_index = index;
      if (denied != 0) {
        out.error_code = denied;
        out.error_message = kDeniedMessage;
      } else if (ref.ok()) {
        places.emplace_back(response.topics.size() - 1, out_topic.partitions.size() - 1);
        refs.push_back(*ref);
      } else {
        out.error_code = ToCode(ref.error().code);
        out.error_message = found.ok() ? "there is no such partition" : "there is no such topic";
      }
    }
  }
  broker::Broker& broker = call->broker;
  broker.data.DescribeProducers(
      std::move(refs), [call = std::move(call), response = std::move(response),
                        places = std::move(places)](const std::vector<model::ProducersOutcome>& outcomes) mutable {
        for (size_t i = 0; i < outcomes.size(); ++i)
          Fill(response.topics[places[i].first].partitions[places[i].second], outcomes[i]);
        call->Reply(response);
      });
}

}  // namespace chronik::api
