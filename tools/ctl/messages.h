// SPDX-License-Identifier: Apache-2.0
// `chronikctl produce` and `chronikctl consume`, over the Kafka protocol.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/command.h"
#include "tools/ctl/record_decoder.h"

namespace chronik::ctl {

struct ProduceOptions {
  std::string topic;
  int32_t partition = -1;  // -1: by the key, else any
  std::string acks = "all";
  std::optional<std::string> key_separator;  // absent: lines have no key
  bool json = false;                         // see JsonLines
  bool repartition = false;                  // ignores the partitions of JSON records
  bool skip_other_topics = false;
  bool skip_unknown_fields = false;
  std::string partitioner = "java";
  std::optional<std::string> key;
  std::vector<std::string> headers;   // NAME=VALUE, or NAME for a null value
  bool tombstones = false;            // an empty key or value is null
  std::optional<std::string> format;  // see RecordFormat
};
// A message for each line of standard input.
int Produce(const Globals& globals, const ProduceOptions& options);

struct ConsumeOptions {
  std::string topic;
  std::vector<int32_t> partitions;  // empty: all
  std::string from = "beginning";   // see ResolvePosition
  int64_t last = 0;                 // instead of `from`: so many messages of each partition
  bool full = false;                // text: every field of a record
  int64_t count = 0;                // 0: until the end
  bool follow = false;              // the end is not the end
  bool keys = false;                // text: key and value, separated by a tab
  std::optional<std::string> key_separator;
  std::optional<std::string> until;   // see ResolvePosition
  std::string isolation;              // empty: none is chosen
  bool tombstones = false;            // text: null is NULL
  std::optional<std::string> format;  // see RecordFormat
  bool decodes = false;               // --registry is given
  RegistryOptions registry;
  std::vector<std::string> decoded_parts = {"value"};
};
int Consume(const Globals& globals, const ConsumeOptions& given);

}  // namespace chronik::ctl
