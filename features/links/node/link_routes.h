// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/links.
#pragma once

#include "features/links/pure/admin.h"
#include "kernel/admin/http.h"

namespace chronik::admin {

void ListLinks(link::Admin& links, const Request& request, Respond respond);
void CheckLink(link::Admin& links, const Request& request, Respond respond);
void CreateLink(link::Admin& links, const Request& request, Respond respond);
void UpdateLink(link::Admin& links, const Request& request, Respond respond);
void PauseLink(link::Admin& links, const Request& request, Respond respond);
void ResumeLink(link::Admin& links, const Request& request, Respond respond);
void PromoteLink(link::Admin& links, const Request& request, Respond respond);
void DeleteLink(link::Admin& links, const Request& request, Respond respond);

}  // namespace chronik::admin
