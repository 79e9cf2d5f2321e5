// SPDX-License-Identifier: Apache-2.0
// Produce requests that are built once and sent many times. Each holds one batch of random values. Sending one patches
// the correlation id, the partition, the sequence number and the CRC, and neither reads nor copies the records.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tools/bench/generator/discovery.h"
#include "tools/client/kafka_connection.h"

namespace chronik::generator {

// The last version without tagged fields, in which the batch is the end of the request.
inline constexpr int16_t kProduceVersion = 8;

struct BatchShape {
  size_t value_bytes = 0;
  size_t batch_bytes_max = 0;  // a batch has at least one record, even if that exceeds it
  uint64_t seed = 0;
};

// Thread-safe.
class RequestPool {
 public:
  RequestPool(const std::string& topic, const ProducerIdentity& producer, const BatchShape& shape);
  ~RequestPool();
  RequestPool(const RequestPool&) = delete;
  RequestPool& operator=(const RequestPool&) = delete;

  // The same for all batches.
  int32_t records_per_batch() const { return records_per_batch_; }
  size_t batch_bytes() const { return batch_bytes_; }

  // Sends the request `number`, modulo the size of the pool.
  void Send(client::KafkaConnection& connection, int64_t number, int32_t partition, int32_t sequence) const;

 private:
  void Add(const std::string& topic, const Bytes& batch);

  int32_t records_per_batch_ = 0;
  size_t batch_bytes_ = 0;
  std::vector<std::vector<uint8_t>> heads_;  // each request up to the end of its batch header
  int records_file_ = -1;                    // in memory; the records of one batch after the other
  std::array<uint32_t, 31> crc_change_{};    // by bit of the sequence number: what setting it does to the CRC
};

}  // namespace chronik::generator
