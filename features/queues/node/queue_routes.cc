// SPDX-License-Identifier: Apache-2.0
#include "features/queues/node/queue_routes.h"

#include <string>
#include <utility>

#include "kernel/admin/json.h"

namespace chronik::admin {
namespace {

std::string RenderQueues(const model::GroupsReport& report) {
  Json::Value out;
  out["complete"] = report.complete;
  out["queues"] = Json::Value(Json::arrayValue);
  for (const model::GroupReport& group : report.groups) {
    if (group.type != "share") continue;
    for (const model::TopicLag& sum : group.topics) {
      Json::Value& one = out["queues"].append(Json::Value());
      one["group"] = group.id;
      one["topic"] = sum.topic;
      for (const auto& [name, count] : {std::pair("lag", sum.records),
                                        {"locks", sum.locks},
                                        {"redelivered", sum.redelivered},
                                        {"given_up", sum.given_up}})
        one[name] = sum.complete ? Json::Value(Json::UInt64{count}) : Json::Value();
    }
  }
  return Text(out);
}

}  // namespace

void ListQueues(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.DescribeGroups(true, [respond = std::move(respond)](const model::GroupsReport& report) mutable {
    respond({200, RenderQueues(report)});
  });
}

}  // namespace chronik::admin
