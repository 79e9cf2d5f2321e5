// SPDX-License-Identifier: Apache-2.0
// Goal: no bytes of a log crash the decoder of records, an accepted record survives its encoding, and an accepted
// topology can be laid out. Method: the input is one byte of key length, the key, and the value.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

#include "features/streams/pure/layout.h"
#include "features/streams/pure/records.h"
#include "kernel/base/invariant.h"
#include "kernel/groups/test_topics.h"

namespace chronik::streams {
namespace {

// Clients send the topology, and only FindDefect, which the decoder also calls, stands between them and LayOut.
void TryLayout(const Topology& topology) {
  groups::TestTopics topics;
  topics.Set("s", 2);
  topics.Set("t", 3);
  const Result<Layout> layout = LayOut(topology, topics);
  if (!layout.ok()) return;
  for (const auto& [id, part] : layout->subtopologies) CHRONIK_CHECK(part.tasks > 0) << "a subtopology has no task";
  for (const InternalTopic& topic : layout->missing) CHRONIK_CHECK(topic.partitions > 0) << "a topic has no partition";
}

std::optional<DecodedRecord> Accepted(ByteView key, ByteView value) {
  const auto decoded = DecodeRecord(key, value);
  return decoded.ok() ? *decoded : std::nullopt;
}

void TryRecord(ByteView key, ByteView value) {
  const std::optional<DecodedRecord> decoded = Accepted(key, value);
  if (!decoded) return;
  const groups::EncodedRecord encoded = EncodeRecord(decoded->group, decoded->record);
  const std::optional<DecodedRecord> again = Accepted(AsBytes(encoded.key), AsBytes(encoded.value.value_or("")));
  CHRONIK_CHECK(again && again->record == decoded->record) << "a record does not survive its encoding";
  const auto* topology = std::get_if<TopologyRecord>(&decoded->record);
  if (topology != nullptr && topology->value) TryLayout(*topology->value);
}

}  // namespace
}  // namespace chronik::streams

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const chronik::ByteView input(data + 1, size - 1);
  const size_t key_bytes = std::min<size_t>(data[0], input.size());
  chronik::streams::TryRecord(input.first(key_bytes), input.subspan(key_bytes));
  return 0;
}
