// SPDX-License-Identifier: Apache-2.0
// The Kafka APIs of streams groups.
#pragma once

#include "features/streams/streams_service.h"
#include "kernel/api/call.h"
#include "kernel/api/rows.h"

namespace chronik::api {

// `service` outlives the rows.
void AddStreamsApis(const streams::StreamsService& service, Rows& rows);

// kUnsupportedVersion if streams groups are turned off.
Status CheckStreamsEnabled(const Call& call);

void HandleStreamsGroupHeartbeat(const streams::Options& options, CallPtr call);
void HandleStreamsGroupDescribe(CallPtr call);

}  // namespace chronik::api
