// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/generator/request_pool.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/protocol/generated/produce.h"
#include "kernel/records/batch.h"
#include "kernel/records/builder.h"
#include "tools/bench/generator/fail.h"

namespace chronik::generator {
namespace {

constexpr size_t kPoolBytes = 16 << 20;
constexpr size_t kPoolBatchesMax = 256;
constexpr size_t kCorrelationIdAt = 8;
constexpr size_t kPartitionBeforeBatch = 8;  // the index, then the length of the batch
constexpr size_t kRecordOverheadMax = 20;    // of a record without key, headers and timestamp delta
constexpr int32_t kProduceTimeoutMs = 100'000;

// SplitMix64, which a test can repeat in a few lines. The rest of the last word is dropped.
void FillRandom(uint64_t& state, std::vector<uint8_t>& value) {
  for (size_t at = 0; at < value.size(); at += sizeof state) {
    state += 0x9e3779b97f4a7c15;
    uint64_t word = (state ^ (state >> 30)) * 0xbf58476d1ce4e5b9;
    word = (word ^ (word >> 27)) * 0x94d049bb133111eb;
    word ^= word >> 31;
    std::memcpy(value.data() + at, &word, std::min(sizeof word, value.size() - at));
  }
}

// The batch has sequence number 0. Its size depends on `shape` alone.
Bytes BuildBatch(const ProducerIdentity& producer, const BatchShape& shape, WallTime now, uint64_t& random) {
  records::BatchBuilder builder(
      {.producer_id = ProducerId(producer.id), .producer_epoch = producer.epoch, .base_sequence = 0});
  std::vector<uint8_t> value(shape.value_bytes);
  const size_t room_needed = records::kBatchHeaderBytes + value.size() + kRecordOverheadMax;
  do {
    FillRandom(random, value);
    builder.Add(now, std::nullopt, ByteView(value));
  } while (builder.plain_bytes() + room_needed <= shape.batch_bytes_max);
  return builder.Build();
}

// For messages of equal length, crc(a ^ b) == crc(a) ^ crc(b) ^ crc(zeros). So flipping a bit changes the CRC by a
// value that depends only on the distance of that bit from the end.
std::array<uint32_t, 31> CrcChanges(size_t batch_bytes) {
  std::vector<uint8_t> rest(batch_bytes - records::kBaseSequenceAt);
  const uint32_t of_zeros = Crc32c(rest);
  std::array<uint32_t, 31> changes{};
  for (size_t bit = 0; bit < changes.size(); ++bit) {
    StoreBig(rest.data(), uint32_t{1} << bit);
    changes[bit] = Crc32c(rest) ^ of_zeros;
  }
  return changes;
}

}  // namespace

RequestPool::RequestPool(const std::string& topic, const ProducerIdentity& producer, const BatchShape& shape)
    : records_file_(::memfd_create("chronik-load", MFD_CLOEXEC)) {
  if (records_file_ < 0) Fail(std::string("memfd_create: ") + std::strerror(errno));
  const auto now = std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
  uint64_t random = shape.seed;
  do {
    Add(topic, BuildBatch(producer, shape, now, random));
  } while (heads_.size() * batch_bytes_ < kPoolBytes && heads_.size() < kPoolBatchesMax);
  crc_change_ = CrcChanges(batch_bytes_);
}

RequestPool::~RequestPool() { ::close(records_file_); }

void RequestPool::Add(const std::string& topic, const Bytes& batch) {
  batch_bytes_ = batch.size();
  records_per_batch_ = LoadBig<int32_t>(batch.data() + records::kRecordCountAt);
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kProduceTimeoutMs;
  auto& data = request.topic_data.emplace_back();
  data.name = topic;
  data.partition_data.emplace_back().records = batch;
  const Bytes frame = client::EncodeRequest(request, kProduceVersion, 0);

  ByteView payload = batch.view().subspan(records::kBatchHeaderBytes);
  heads_.emplace_back(frame.data(), frame.data() + frame.size() - payload.size());
  while (!payload.empty()) {
    const ssize_t written = ::write(records_file_, payload.data(), payload.size());
    if (written < 0) Fail(std::string("cannot keep the batches in memory: ") + std::strerror(errno));
    payload = payload.subspan(static_cast<size_t>(written));
  }
}

void RequestPool::Send(client::KafkaConnection& connection, int64_t number, int32_t partition, int32_t sequence) const {
  const size_t slot = static_cast<size_t>(number) % heads_.size();
  std::vector<uint8_t> head = heads_[slot];
  uint8_t* batch = head.data() + head.size() - records::kBatchHeaderBytes;
  auto crc = LoadBig<uint32_t>(batch + records::kCrcAt);
  for (size_t bit = 0; bit < crc_change_.size(); ++bit) {
    if (((sequence >> bit) & 1) != 0) crc ^= crc_change_[bit];
  }
  StoreBig(head.data() + kCorrelationIdAt, connection.NextCorrelationId());
  StoreBig(batch - kPartitionBeforeBatch, partition);
  StoreBig(batch + records::kBaseSequenceAt, sequence);
  StoreBig(batch + records::kCrcAt, crc);

  const size_t payload_bytes = batch_bytes_ - records::kBatchHeaderBytes;
  connection.Write(head, /*more=*/true);
  connection.WriteFile(records_file_, slot * payload_bytes, payload_bytes);
}

}  // namespace chronik::generator
