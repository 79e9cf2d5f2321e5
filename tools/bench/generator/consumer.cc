// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/generator/consumer.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <map>
#include <span>
#include <type_traits>
#include <vector>

#include "kernel/base/endian.h"
#include "kernel/protocol/generated/fetch.h"
#include "kernel/protocol/reader.h"
#include "kernel/records/batch.h"
#include "tools/bench/generator/fail.h"
#include "tools/client/kafka_connection.h"

namespace chronik::generator {
namespace {

// The response is parsed while it arrives, so the sizes of its fixed parts are spelled out for this version.
constexpr int16_t kFetchVersion = 11;
constexpr size_t kFetchHeadBytes = 14;      // throttle time, error code, session id, number of topics
constexpr size_t kPartitionHeadBytes = 34;  // index, error code, three offsets, number of aborted transactions
constexpr size_t kAbortedTransactionBytes = 16;
constexpr size_t kPreferredReplicaBytes = 4;

// The defaults of the Java client and of librdkafka.
constexpr int32_t kFetchBytesMax = 50 << 20;
constexpr int32_t kPartitionBytesMax = 1 << 20;
constexpr int32_t kFetchWaitMs = 500;

// For smaller batches, a copy costs less than two system calls for each.
constexpr int64_t kSmallBatchBytes = 8 << 10;

constexpr std::chrono::seconds kEmptyFetchesMax{120};

// By index, the partitions that are not read to their end. Their start offset is the next one to fetch.
using Unread = std::map<int32_t, Partition>;

template <class T>
T ReadInt(client::KafkaConnection& connection) {
  std::array<uint8_t, sizeof(T)> bytes{};
  connection.Read(bytes);
  return LoadBig<T>(bytes.data());
}

void SendFetch(client::KafkaConnection& connection, const std::string& topic, const Unread& unread) {
  protocol::FetchRequest request;
  request.max_wait_ms = kFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = kFetchBytesMax;
  auto& wanted = request.topics.emplace_back();
  wanted.topic = topic;
  for (const auto& [index, partition] : unread) {
    auto& part = wanted.partitions.emplace_back();
    part.partition = index;
    part.fetch_offset = partition.start_offset;
    part.partition_max_bytes = kPartitionBytesMax;
  }
  connection.Write(client::EncodeRequest(request, kFetchVersion, connection.NextCorrelationId()));
}

// Batches that were received in one piece. It stands in for the connection.
class Received {
 public:
  Received(client::KafkaConnection& connection, size_t size) : bytes_(size) { connection.Read(bytes_); }
  void Read(std::span<uint8_t> out) {
    std::ranges::copy(std::span(bytes_).subspan(at_, out.size()), out.begin());
    at_ += out.size();
  }
  void Skip(size_t size) { at_ += size; }

 private:
  std::vector<uint8_t> bytes_;
  size_t at_ = 0;
};

// Reads `size` bytes of batches. The last one may be incomplete, and is then fetched again.
template <class Source>
Totals ReadBatches(Source& source, size_t size, const std::string& context, Partition& partition) {
  Totals totals;
  std::array<uint8_t, records::kBatchHeaderBytes> header{};
  while (size >= header.size() && partition.start_offset < partition.end_offset) {
    source.Read(header);
    size -= header.size();
    const auto base_offset = LoadBig<int64_t>(header.data() + records::kBaseOffsetAt);
    const int64_t bytes =
        LoadBig<int32_t>(header.data() + records::kBatchLengthAt) + static_cast<int64_t>(records::kBatchLengthOverhead);
    const int64_t count = LoadBig<int32_t>(header.data() + records::kRecordCountAt);
    const int64_t last_delta = LoadBig<int32_t>(header.data() + records::kLastOffsetDeltaAt);
    if (header[records::kMagicAt] != records::kMagicV2 || bytes < static_cast<int64_t>(header.size()) || count < 1 ||
        count != last_delta + 1) {
      Fail(std::format("{}malformed batch header at offset {}", context, partition.start_offset));
    }
    if (base_offset != partition.start_offset) {
      Fail(std::format("{}batch at offset {}, expected {}", context, base_offset, partition.start_offset));
    }
    const size_t payload = static_cast<size_t>(bytes) - header.size();
    if (payload > size) break;
    source.Skip(payload);
    size -= payload;
    partition.start_offset += count;
    totals += {1, count, bytes};
    if constexpr (!std::is_same_v<Source, Received>) {
      if (bytes >= kSmallBatchBytes) continue;
      Received rest(source, size);
      totals += ReadBatches(rest, size, context, partition);
      return totals;
    }
  }
  source.Skip(size);
  return totals;
}

Totals ReadPartition(client::KafkaConnection& connection, const std::string& topic, Unread& unread) {
  std::array<uint8_t, kPartitionHeadBytes> head{};
  connection.Read(head);
  const auto index = LoadBig<int32_t>(head.data());
  const auto error = LoadBig<int16_t>(head.data() + sizeof index);
  const int32_t aborted = std::max(0, LoadBig<int32_t>(head.data() + head.size() - sizeof(int32_t)));  // -1 is null
  const std::string context = std::format("Fetch of {}-{} at {}: ", topic, index, connection.server());
  if (error != 0) Fail(context + ErrorText(error));
  const auto found = unread.find(index);
  if (found == unread.end()) Fail(context + "the partition was not requested");
  connection.Skip(static_cast<size_t>(aborted) * kAbortedTransactionBytes + kPreferredReplicaBytes);
  const auto size = static_cast<size_t>(std::max(0, ReadInt<int32_t>(connection)));
  const Totals totals = ReadBatches(connection, size, context, found->second);
  if (found->second.start_offset >= found->second.end_offset) unread.erase(found);
  return totals;
}

Totals ReceiveFetch(client::KafkaConnection& connection, const std::string& topic, Unread& unread) {
  const std::string context = "Fetch at " + connection.server() + ": ";
  connection.BeginResponse();
  protocol::Reader head(connection.ReadBytes(kFetchHeadBytes));
  head.ReadInt<int32_t>();
  if (const auto error = head.ReadInt<int16_t>(); error != 0) Fail(context + ErrorText(error));
  head.ReadInt<int32_t>();
  Totals totals;
  for (auto topics = head.ReadInt<int32_t>(); topics > 0; --topics) {
    const Bytes name = connection.ReadBytes(ReadInt<uint16_t>(connection));
    if (name.text() != topic) Fail(context + "the response is for another topic");
    for (auto left = ReadInt<int32_t>(connection); left > 0; --left) totals += ReadPartition(connection, topic, unread);
  }
  if (connection.remaining() != 0) Fail(std::format("{}{} surplus bytes", context, connection.remaining()));
  return totals;
}

}  // namespace

Totals Consume(const std::string& topic, const Leader& leader) {
  Unread unread;
  for (const Partition& partition : leader.partitions) {
    if (partition.start_offset < partition.end_offset) unread[partition.index] = partition;
  }
  client::KafkaConnection connection(leader.address);
  Totals totals;
  auto last_progress = std::chrono::steady_clock::now();
  while (!unread.empty()) {
    SendFetch(connection, topic, unread);
    const Totals fetched = ReceiveFetch(connection, topic, unread);
    totals += fetched;
    const auto now = std::chrono::steady_clock::now();
    if (fetched.batches > 0) last_progress = now;
    if (now - last_progress > kEmptyFetchesMax) {
      Fail(std::format("Fetch at {}: no complete batch for {} s", leader.address, kEmptyFetchesMax.count()));
    }
  }
  return totals;
}

}  // namespace chronik::generator
