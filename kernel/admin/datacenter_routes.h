// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/datacenters.
#pragma once

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void DescribeDatacenters(broker::Admin& broker, const Request& request, Respond respond);
void SwitchDatacenter(broker::Admin& broker, const Request& request, Respond respond);
void FailOver(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
