// SPDX-License-Identifier: Apache-2.0
// The features of ApiVersions and UpdateFeatures (KIP-584), apart from the cluster version.
#pragma once

#include <cstdint>

namespace chronik::api {

// Clients look for this feature to know whether they may use transactions V2 (KIP-890). Older ones, and those of other
// libraries, use V1: the versions of their requests tell. Level 0, which Apache Kafka has, too, is another format of
// __transaction_state.
inline constexpr const char* kTransactionFeature = "transaction.version";
inline constexpr int16_t kTransactionFeatureLevel = 2;

}  // namespace chronik::api
