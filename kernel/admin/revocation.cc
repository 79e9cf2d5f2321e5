// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/revocation.h"

#include <utility>

#include "kernel/admin/json.h"
#include "kernel/controller/main/controller.h"

namespace chronik::admin {
namespace {

void AddUnreached(const Unreached& unreached, Json::Value& response) {
  response["unreached"] = Json::arrayValue;
  for (const NodeId node : unreached.nodes) response["unreached"].append(node.value);
  if (unreached.nodes.empty() || !unreached.refuse_in) return;
  response["unreached_refuse_in_ms"] =
      Json::Int64{std::chrono::ceil<std::chrono::milliseconds>(*unreached.refuse_in).count()};
}

}  // namespace

void CommitAccessChange(const AccessParts& parts, metadata::ClientCommand change, bool revokes, Json::Value response,
                        Responder reply) {
  auto commit = [&node = parts.node, change = std::move(change),
                 find = revokes ? parts.find_unreached : nullptr](Callback<Result<Unreached>> done) mutable {
    node.controller().clients().Change(
        {std::move(change)}, [find, done = std::move(done)](const Status& changed) mutable {
          if (!changed.ok()) return done(changed.error());
          if (!find) return done(Unreached{});
          find([done = std::move(done)](Unreached nodes) mutable { done(std::move(nodes)); });
        });
  };
  reply.Run(std::move(commit), [revokes, response = std::move(response)](const Unreached& unreached) mutable {
    if (revokes) AddUnreached(unreached, response);
    return Text(response);
  });
}

}  // namespace chronik::admin
