// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/queues.
#pragma once

#include "features/queues/held_survey.h"
#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void ListQueues(broker::Admin& broker, const Request& request, Respond respond);
void ListHeldRecords(queues::HeldSurvey& survey, const Request& request, Respond respond);

}  // namespace chronik::admin
