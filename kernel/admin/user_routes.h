// SPDX-License-Identifier: Apache-2.0
// The routes under /v1/users. No response or audit detail contains a password or a key.
#pragma once

#include "kernel/admin/http.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

void ListUsers(broker::Admin& broker, const Request& request, Respond respond);
void CreateUser(broker::Admin& broker, const Request& request, Respond respond);
void SetPassword(broker::Admin& broker, const Request& request, Respond respond);
void DeleteUser(broker::Admin& broker, const Request& request, Respond respond);

}  // namespace chronik::admin
