// SPDX-License-Identifier: Apache-2.0
// Lets the status page ask every node for its part. A part is a route that is served to the other nodes, and not to
// operators. Its body and its response are JSON.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "kernel/admin/route.h"
#include "kernel/broker/broker_node.h"
#include "kernel/controller/context.h"

namespace chronik::admin {

class NodeParts final : public broker::Service {
 public:
  // Has every node that was asked. One that is down, late or of an older release has an empty response.
  using Responses = std::map<NodeId, std::string>;
  // Which of the registered nodes are asked.
  enum class Nodes : uint8_t { kAll, kOthers };

  NodeParts(broker::BrokerNode& node, Routes parts);

  std::string_view name() const override { return "status_page"; }
  Threads threads() const { return {*context_.environment.reports, context_.executor}; }

  // Any thread. Calls back on shard 0.
  void AskEach(Nodes asked, const std::string& pattern, const std::string& body, Callback<Responses> done);
  // Returns a route whose response has the nodes' `rows`, each with its "node", and the nodes that are "missing".
  Route Merged(Nodes asked, const Route& part, const char* rows);

 private:
  void Ask(NodeId node, const std::string& request, Callback<std::string> done);
  void Serve(std::string_view request, Callback<std::string> done);

  controller::Context& context_;
  const Routes parts_;
};

}  // namespace chronik::admin
