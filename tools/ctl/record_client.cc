// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/record_client.h"

#include <chrono>
#include <format>
#include <thread>

#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/fetch.h"
#include "kernel/protocol/generated/produce.h"
#include "kernel/records/builder.h"
#include "kernel/records/record_scanner.h"
#include "kernel/records/validate.h"

namespace chronik::ctl {
namespace {

constexpr int16_t kLastVersionWithNames = 12;  // of Fetch and Produce

std::string PartitionText(const TopicPartition& partition) {
  return std::format("{}-{}", partition.first, partition.second);
}

template <class T>
T Decoded(Result<T> result) {
  if (!result.ok()) throw Failure(kFailed, "a record batch cannot be read: " + result.error().message);
  return *std::move(result);
}

std::optional<std::string> CopyOfBytes(std::optional<ByteView> bytes) {
  return bytes ? std::optional(std::string(AsText(*bytes))) : std::nullopt;
}

std::optional<ByteView> ViewOfText(const std::optional<std::string>& text) {
  return text ? std::optional(AsBytes(*text)) : std::nullopt;
}

// A page ends with the record that fills it, which may be inside a batch.
RecordPage DecodePage(ByteView bytes, int64_t from) {
  RecordPage page{{}, from};
  size_t page_bytes = 0;
  while (!bytes.empty()) {
    const records::BatchView batch = Decoded(records::BatchView::Parse(bytes));
    bytes = bytes.subspan(batch.size());
    page.next = batch.next_offset().value;
    auto at = Decoded(records::RecordScanner::Open(batch, {.held_bytes = SIZE_MAX}));
    while (!batch.is_control() && Decoded(at.Next())) {
      if (at.offset().value < from) continue;
      page.records.push_back({at.offset().value,
                              CopyOfBytes(at.record().key),
                              CopyOfBytes(at.record().value),
                              {},
                              at.timestamp().time_since_epoch().count(),
                              batch.timestamp_type() == records::TimestampType::kLogAppendTime});
      for (const auto& [name, value] : at.record().Headers())
        page.records.back().headers.emplace_back(name, CopyOfBytes(value));
      const records::RecordView& record = at.record();
      page_bytes += sizeof(OwnedRecord) + record.key.value_or(ByteView()).size() +
                    record.value.value_or(ByteView()).size() + record.raw_headers.size();
      if (page_bytes < records::kHeldBytesMax) continue;
      page.next = at.offset().value + 1;
      return page;
    }
  }
  return page;
}

// A record may fit into its topic only when compressed, and every client reads gzip.
Bytes EncodeRecords(std::span<const OwnedRecord> all, Timestamps timestamps) {
  const auto now = std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
  records::BatchBuilder batch({.codec = records::Codec::kGzip});
  for (const OwnedRecord& record : all) {
    std::vector<records::RecordHeader> headers;
    headers.reserve(record.headers.size());
    for (const auto& [name, value] : record.headers) headers.push_back({name, ViewOfText(value)});
    const auto time =
        timestamps == Timestamps::kKept ? std::chrono::milliseconds(record.timestamp_ms) : now.time_since_epoch();
    batch.Add(WallTime(time), ViewOfText(record.key), ViewOfText(record.value), headers);
  }
  return batch.Build();
}

RecordsRefused RefusalIn(const protocol::ProduceResponse::PartitionProduceResponse& result) {
  std::string reason = result.error_message.value_or("the topic refuses it");
  int32_t index = -1;
  if (!result.record_errors.empty()) {
    index = result.record_errors.front().batch_index;
    reason = result.record_errors.front().batch_index_error_message.value_or(reason);
  }
  const std::string name(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(result.error_code)));
  return {std::format("{} ({})", reason, name), index};
}

bool HasRecordsOrError(const protocol::FetchResponse& response) {
  if (response.responses.empty()) return response.error_code != 0;
  const auto& result = response.responses.front().partitions.at(0);
  return result.error_code != 0 || (result.records && !result.records->empty());
}

// A broker answers a client that is above its quota with no records, and with the time to wait.
protocol::FetchResponse FetchWithinQuota(const Globals& leader, const protocol::FetchRequest& request) {
  while (true) {
    auto response = Ask<protocol::FetchResponse>(leader, request, kLastVersionWithNames);
    if (response.throttle_time_ms <= 0 || HasRecordsOrError(response)) return response;
    std::this_thread::sleep_for(std::chrono::milliseconds(response.throttle_time_ms));
  }
}

}  // namespace

RecordPage FetchRecords(const Globals& globals, const KafkaCluster& cluster, const TopicPartition& partition,
                        int64_t offset, int32_t max_bytes) {
  protocol::FetchRequest request;
  request.min_bytes = 1;
  request.max_wait_ms = globals.timeout_s * 500;  // for a read from the archive
  request.topics.emplace_back().topic = partition.first;
  auto& wanted = request.topics.back().partitions.emplace_back();
  wanted.partition = partition.second;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = max_bytes;
  RecordPage page{{}, offset};
  WithCurrentLeaders(globals, cluster, [&](const KafkaCluster& current) {
    const auto response = FetchWithinQuota(current.AtLeader(partition), request);
    CheckKafka(response.error_code, PartitionText(partition));
    const auto& result = response.responses.at(0).partitions.at(0);
    if (result.error_code == protocol::ToInt16(protocol::KafkaError::kOffsetOutOfRange)) return kOk;
    CheckKafka(result.error_code, PartitionText(partition));
    if (result.records) page = DecodePage(result.records->Flatten(), offset);
    if (page.next == offset && offset < result.high_watermark)
      throw StaleMetadata(kFailed, std::format("{}: offset {} cannot be read now", PartitionText(partition), offset));
    return kOk;
  });
  return page;
}

void AppendRecords(const Globals& globals, const KafkaCluster& cluster, const TopicPartition& partition,
                   std::span<const OwnedRecord> all, Timestamps timestamps) {
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = globals.timeout_s * 900;
  request.topic_data.push_back({partition.first, {}, {{partition.second, EncodeRecords(all, timestamps)}}});
  WithCurrentLeaders(globals, cluster, [&](const KafkaCluster& current) {
    const auto response = Ask<protocol::ProduceResponse>(current.AtLeader(partition), request, kLastVersionWithNames);
    const auto& result = response.responses.at(0).partition_responses.at(0);
    const auto error = static_cast<protocol::KafkaError>(result.error_code);
    if (error == protocol::KafkaError::kMessageTooLarge || error == protocol::KafkaError::kInvalidRecord)
      throw RefusalIn(result);
    CheckKafka(result.error_code, PartitionText(partition), result.error_message);
    return kOk;
  });
}

}  // namespace chronik::ctl
