// SPDX-License-Identifier: Apache-2.0
// The features of ApiVersions and UpdateFeatures (KIP-584), apart from the cluster version.
#pragma once

#include <vector>

#include "kernel/api/rows.h"
#include "kernel/model/settings.h"

namespace chronik::api {

// The kernel's features, then those of `rows`. Each has one level, which no request changes.
std::vector<KafkaFeature> KafkaFeaturesOf(const Rows& rows, const model::Settings& settings);

}  // namespace chronik::api
