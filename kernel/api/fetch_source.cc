// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/fetch_source.h"

#include <algorithm>
#include <span>
#include <utility>

#include "kernel/api/lookup.h"
#include "kernel/base/crc32c.h"
#include "kernel/records/batch.h"
#include "kernel/records/split.h"

namespace chronik::api {
namespace {

using protocol::FetchResponse;

// A store counts entries without records against the limit of a read, so the second read asks for more.
constexpr size_t kReadSlackBytes = 4 << 10;

// Batch headers hold offset, length and CRC, so they identify the batches.
uint32_t Fingerprint(std::span<const Bytes> batches) {
  uint32_t crc = 0;
  for (const Bytes& batch : batches) crc = Crc32c(ByteView(batch).first(records::kBatchHeaderBytes), crc);
  return crc;
}

}  // namespace

FetchSource::FetchSource(broker::Broker& broker, protocol::RequestHeader header, FetchResponse response)
    : broker_(broker), header_(std::move(header)), response_(std::move(response)) {}

size_t FetchSource::kept_bytes() const {
  size_t bytes = sizeof *this;
  for (const auto& topic : response_.responses) {
    bytes += sizeof topic + topic.partitions.size() * (sizeof(FetchResponse::PartitionData) + sizeof(Released));
  }
  return bytes;
}

void FetchSource::Release() {
  for (size_t t = 0; t < response_.responses.size(); ++t) {
    auto& partitions = response_.responses[t].partitions;
    for (size_t p = 0; p < partitions.size(); ++p) {
      auto& records = partitions[p].records;
      // An empty batch is returned only while nothing follows it, so it could not be read again.
      if (!records || records->size() <= records::kBatchHeaderBytes) continue;
      const std::vector<Bytes> batches = *records::SplitBatches(*records);
      // The batch's first offsets may lie before the start of the log; its last one does not.
      const Offset offset = records::BatchView::Parse(batches.front())->last_offset();
      released_.push_back({t, p, offset, batches.size(), records->size(), Fingerprint(batches)});
      records = ByteChain();
    }
  }
}

void FetchSource::Rebuild(UniqueFunction<void(ByteChain)> done) {
  model::FetchRequest request;
  request.max_wait = std::chrono::milliseconds(0);
  request.max_bytes = UINT32_MAX;
  const metadata::ImagePtr image = broker_.cluster.image();
  for (const Released& released : released_) {
    const auto& topic = response_.responses[released.topic];
    const auto found = FindTopic(*image, topic.topic.empty(), topic.topic_id, topic.topic);
    if (!found.ok()) continue;  // Encode notices the missing outcome
    const auto ref = FindPartition(**found, topic.partitions[released.partition].partition_index);
    if (!ref.ok()) continue;
    const size_t max_bytes = std::min<size_t>(2 * released.bytes + kReadSlackBytes, INT32_MAX);
    request.items.push_back(
        {.partition = *ref, .offset = released.offset, .max_bytes = static_cast<uint32_t>(max_bytes)});
  }
  broker_.data.Fetch(std::move(request),
                     [this, done = std::move(done)](const std::vector<model::FetchOutcome>& outcomes) mutable {
                       done(Encode(outcomes));
                     });
}

ByteChain FetchSource::Encode(const std::vector<model::FetchOutcome>& outcomes) const {
  if (outcomes.size() != released_.size()) return {};
  FetchResponse response = response_;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const Released& released = released_[i];
    const std::vector<Bytes> read = *records::SplitBatches(outcomes[i].records);
    if (read.size() < released.batches) return {};
    const std::span<const Bytes> batches = std::span(read).first(released.batches);
    if (Fingerprint(batches) != released.fingerprint) return {};
    ByteChain records;
    for (const Bytes& batch : batches) records.Append(batch);
    response.responses[released.topic].partitions[released.partition].records = std::move(records);
  }
  return protocol::EncodeResponseFrame(header_, response);
}

}  // namespace chronik::api
