// SPDX-License-Identifier: Apache-2.0
// Requests that precede a load: for leaders, offsets and a producer id.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace chronik::generator {

struct Partition {
  int32_t index = 0;
  int64_t start_offset = 0;
  int64_t end_offset = 0;
};

struct Leader {
  std::string address;
  std::vector<Partition> partitions;
};

struct Topic {
  std::string name;
  int32_t partition_count = 0;
  std::vector<Leader> leaders;
};

struct ProducerIdentity {
  int64_t id = 0;
  int16_t epoch = 0;
};

// Both repeat their requests for up to `wait` while a broker returns an error, as it does just after a topic is
// created, and then end the process.
Topic DiscoverTopic(const std::string& brokers, const std::string& name, std::chrono::seconds wait);
ProducerIdentity InitProducer(const std::string& brokers, std::chrono::seconds wait);

}  // namespace chronik::generator
