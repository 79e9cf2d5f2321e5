// SPDX-License-Identifier: Apache-2.0
// Lists the kernel's own objects for the status page and the support bundle.
#pragma once

#include <functional>
#include <vector>

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

// Calls back with this node's metadata. Unlike broker::Admin::ReadMetadata it writes nothing, and needs no quorum.
using LocalMetadata = std::function<void(Callback<metadata::ImagePtr>)>;

// Tables for a ListingSource. They are not served as routes.
std::vector<FeatureRoute> KernelListings(broker::Admin& broker, const LocalMetadata& metadata);

void ListGroups(broker::Admin& broker, const Request& request, Respond respond);
// Quotas and broker configs, which need the same right as the static configuration.
void ListDynamicConfig(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
