// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/stores.
#pragma once

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void ListStores(broker::Admin& broker, const Request& request, Respond respond);
void DrainStore(broker::Admin& broker, const Request& request, Respond respond);
void ReplaceStore(broker::Admin& broker, const Request& request, Respond respond);
void PurgeStore(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
