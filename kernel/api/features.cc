// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/features.h"

namespace chronik::api {
namespace {

// Clients look for this feature to know whether they may use transactions V2 (KIP-890). Older ones, and those of other
// libraries, use V1: the versions of their requests tell. Level 0, which Apache Kafka has, too, is another format of
// __transaction_state.
constexpr KafkaFeature kTransactionFeature{"transaction.version", 2};

// Consoles derive Kafka's release from this feature. Level 25 is 4.0-IV3, like inter.broker.protocol.version. They look
// the level up in a table and turn functions off if it is missing, so a newer level would serve fewer of them.
constexpr KafkaFeature kMetadataFeature{"metadata.version", 25, /*lowest_level=*/25};

constexpr KafkaFeature kGroupFeature{"group.version", 1};  // KIP-848

}  // namespace

std::vector<KafkaFeature> KafkaFeaturesOf(const Rows& rows, const model::Settings& settings) {
  std::vector<KafkaFeature> features = {kTransactionFeature, kMetadataFeature};
  if (settings.groups.consumer_protocol) features.push_back(kGroupFeature);
  features.insert(features.end(), rows.features.begin(), rows.features.end());
  return features;
}

}  // namespace chronik::api
