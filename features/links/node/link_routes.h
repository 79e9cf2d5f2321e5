// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/links.
#pragma once

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void ListLinks(broker::Admin& broker, const Request& request, Respond respond);
void CheckLink(broker::Admin& broker, const Request& request, Respond respond);
void CreateLink(broker::Admin& broker, const Request& request, Respond respond);
void UpdateLink(broker::Admin& broker, const Request& request, Respond respond);
void PauseLink(broker::Admin& broker, const Request& request, Respond respond);
void ResumeLink(broker::Admin& broker, const Request& request, Respond respond);
void PromoteLink(broker::Admin& broker, const Request& request, Respond respond);
void DeleteLink(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
