// SPDX-License-Identifier: Apache-2.0
// Adds queues to a node: the service, its Kafka APIs and its admin routes.
#include <functional>

#include "features/node.h"
#include "features/queues/node/apis.h"
#include "features/queues/node/queue_routes.h"

namespace chronik::main {

Status AddQueues(const FeatureHost& host) {
  auto& service = host.broker.AddService<queues::QueueService>(host.resources.share_bytes);
  api::AddShareApis(service, host.parts.rows);
  const admin::Listing listing{.title = "Queues",
                               .rows = "queues",
                               .columns = {{"Share group", "group"},
                                           {"Topic", "topic"},
                                           {"Lag", "lag"},
                                           {"Locks", "locks"},
                                           {"Redelivered", "redelivered"},
                                           {"Given up", "given_up"}},
                               .is_public = true};
  host.parts.routes.push_back(
      {"GET", "/v1/queues", std::bind_front(admin::ListQueues, std::ref(host.broker.admin())), listing});
  host.parts.routes.push_back(
      {"GET", "/v1/queues/held", std::bind_front(admin::ListHeldRecords, std::ref(service.held()))});
  return {};
}

}  // namespace chronik::main
