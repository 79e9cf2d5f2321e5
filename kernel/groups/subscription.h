// SPDX-License-Identifier: Apache-2.0
// What members of classic groups of the protocol type "consumer" tell each other through the coordinator: what each is
// subscribed to, and what it is assigned. A classic group does not look into it, but for the topics; a consumer group
// that has classic members speaks for the others (KIP-848).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace chronik::groups {

struct PartitionsOfTopic {
  std::string topic;
  std::vector<int32_t> partitions;
  friend bool operator==(const PartitionsOfTopic&, const PartitionsOfTopic&) = default;
};

struct ConsumerSubscription {
  int16_t version = 0;
  std::vector<std::string> topics;
  std::vector<PartitionsOfTopic> owned;  // version 1 and up; an eager member has given up all before it joins
  std::optional<std::string> rack;       // version 3 and up
};

// nullopt: malformed. What a newer version adds is skipped.
std::optional<ConsumerSubscription> ParseSubscription(std::string_view metadata);
// No bytes: nothing was assigned yet.
std::optional<std::vector<PartitionsOfTopic>> ParseAssignment(std::string_view assignment);
// Whether an assignor has added data of its own, as that of Kafka Streams does.
bool HasUserData(std::string_view assignment);
std::string EncodeAssignment(int16_t version, const std::vector<PartitionsOfTopic>& partitions);

}  // namespace chronik::groups
