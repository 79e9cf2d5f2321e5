// SPDX-License-Identifier: Apache-2.0
// A record as one JSON object, as `consume` and `link export` print it and `produce --json` reads it.
#pragma once

#include <json/json.h>
#include <librdkafka/rdkafka.h>

#include <cstdint>
#include <optional>
#include <string>

#include "tools/ctl/record_client.h"

namespace chronik::ctl {

struct InputMessage {
  std::optional<std::string> topic;
  int32_t partition = -1;               // -1: by the key, else any
  std::optional<int64_t> timestamp_ms;  // absent: now
  bool is_exported = false;             // it has had an offset, so its fields were not typed
  OwnedRecord record;
};

OwnedRecord RecordOf(const rd_kafka_message_t& message);
Json::Value MessageToJson(const rd_kafka_message_t& message);
// Failure(kUsage) if it is no such object.
InputMessage MessageFromJson(const Json::Value& object);
// Failure(kUsage) if the object has a field that MessageFromJson would drop.
void RefuseUnknownFields(const Json::Value& object);

}  // namespace chronik::ctl
