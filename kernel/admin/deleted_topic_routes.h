// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/deleted-topics.
#pragma once

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void ListDeletedTopics(broker::Admin& broker, const Request& request, Respond respond);
void RestoreDeletedTopic(broker::Admin& broker, const Request& request, Respond respond);
void PurgeDeletedTopic(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
