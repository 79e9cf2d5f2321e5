// SPDX-License-Identifier: Apache-2.0
// Commits a change that may end a right, and tells the operator which nodes have not confirmed it.
#pragma once

#include <json/value.h>

#include "kernel/admin/render.h"
#include "kernel/admin/responder.h"
#include "kernel/broker/broker_node.h"
#include "kernel/metadata/client_commands.h"

namespace chronik::admin {

// The parts of a node that the routes for users and ACLs use.
struct AccessParts {
  broker::BrokerNode& node;
  Status accepts_acls;                                      // see ProgramFacts
  std::function<void(Callback<Unreached>)> find_unreached;  // likewise
};

// Any thread. Answers with `response`. If the change `revokes`, it adds `unreached` and `unreached_refuse_in_ms`.
void CommitAccessChange(const AccessParts& parts, metadata::ClientCommand change, bool revokes, Json::Value response,
                        Responder reply);

}  // namespace chronik::admin
