// SPDX-License-Identifier: Apache-2.0
// The Kafka APIs of share groups.
#pragma once

#include "features/queues/queue_service.h"
#include "kernel/api/table.h"

namespace chronik::api {

// Adds the APIs, their feature flag and the group configs. `service` outlives all requests.
void AddShareApis(queues::QueueService& service, Rows& rows);

void HandleShareGroupHeartbeat(CallPtr call);
void HandleShareGroupDescribe(CallPtr call);
void HandleShareFetch(queues::QueueService& service, CallPtr call);
void HandleShareAcknowledge(queues::QueueService& service, CallPtr call);
void HandleDescribeShareGroupOffsets(CallPtr call);
void HandleAlterShareGroupOffsets(CallPtr call);
void HandleDeleteShareGroupOffsets(CallPtr call);

}  // namespace chronik::api
