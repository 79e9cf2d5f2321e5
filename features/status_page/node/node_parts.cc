// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/node_parts.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "kernel/admin/json.h"
#include "kernel/base/activity.h"
#include "kernel/base/gather.h"
#include "kernel/controller/main/controller.h"

namespace chronik::admin {
namespace {

// Shorter than the page's own wait, so that a silent node does not hide the others.
constexpr std::chrono::milliseconds kPartTimeout{600};
constexpr size_t kPartBytesMax = 2 << 20;

std::string MergeRows(const NodeParts::Responses& responses, const char* field, const char* ranked_by) {
  Json::Value out;
  out[field] = Json::arrayValue;
  std::vector<Json::Value> rows;
  for (const auto& [node, response] : responses) {
    const Json::Value body = ParseObject(response);
    if (!body[field].isArray()) out["missing"].append(Number(node));
    for (const Json::Value& row : body[field]) {
      if (row.isObject()) rows.emplace_back(row)["node"] = Number(node);
    }
  }
  if (ranked_by != nullptr) {
    std::ranges::stable_sort(rows, std::greater(), [ranked_by](const Json::Value& row) {
      return row[ranked_by].isNumeric() ? row[ranked_by].asDouble() : 0;
    });
  }
  for (Json::Value& row : rows) out[field].append(std::move(row));
  return Text(out);
}

}  // namespace

// A request is the part's pattern, a line break, and its body.
NodeParts::NodeParts(broker::BrokerNode& node, Routes parts)
    : context_(node.controller().context()), parts_(std::move(parts)) {
  context_.calls.Handle(cluster::Method::kStatusPart, [this](NodeId, ByteView request, cluster::Calls::Answer answer) {
    NameActivity("status");
    Serve(AsText(request), [answer = std::move(answer)](const std::string& response) mutable {
      answer(Bytes::Copy(std::string_view(response)));
    });
  });
}

void NodeParts::Serve(std::string_view request, Callback<std::string> done) {
  const size_t line_end = request.find('\n');
  const auto part = std::ranges::find(parts_, request.substr(0, line_end), &Route::pattern);
  if (part == parts_.end() || line_end == std::string_view::npos || context_.stopping()) return done("");
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
  auto respond = [answer = AnswerOn(context_.executor, std::move(done))](Response response) mutable {
    answer(response.status == 200 && response.body.size() <= kPartBytesMax ? std::move(response.body) : "");
  };
  threads().endpoint.Post([threads = threads(), &part = *part, body = std::string(request.substr(line_end + 1)),
                           respond = std::move(respond)]() mutable {
    part.handle({"GET", part.pattern, {}, body}, Responder(threads, std::move(respond)));
  });
}

void NodeParts::Ask(NodeId node, const std::string& request, Callback<std::string> done) {
  if (node == context_.self()) return Serve(request, std::move(done));
  if (!context_.state().IsAlive(node)) return done("");
  context_.calls.Call(node, cluster::Method::kStatusPart, AsBytes(request), kPartTimeout,
                      [done = std::move(done)](const Result<Bytes>& response) mutable {
                        done(response.ok() ? std::string(response->text()) : "");
                      });
}

void NodeParts::AskEach(Nodes asked, const std::string& pattern, const std::string& body, Callback<Responses> done) {
  context_.executor.Post([this, asked, request = pattern + '\n' + body, done = std::move(done)]() mutable {
    std::set<NodeId> nodes{context_.self()};
    for (const metadata::Broker& broker : context_.state().image->Brokers()) nodes.insert(broker.id);
    if (asked == Nodes::kOthers) nodes.erase(context_.self());
    if (nodes.empty()) return done({});
    const auto gather = std::make_shared<Gather<std::string>>(
        nodes.size(), [nodes, done = std::move(done)](std::vector<std::string> bodies) mutable {
          Responses responses;
          auto next = bodies.begin();
          for (const NodeId node : nodes) responses[node] = std::move(*next++);
          done(std::move(responses));
        });
    gather->SetDeadline(context_.executor, kPartTimeout);
    size_t slot = 0;
    for (const NodeId node : nodes) Ask(node, request, gather->Slot(slot++));
  });
}

Route NodeParts::Merged(Nodes asked, const Route& part, const char* rows) {
  Route route = part;
  std::optional<Listing>& listing = route.options.listing;
  if (listing && context_.settings.clustered()) listing->columns.insert(listing->columns.begin(), {"Node", "node"});
  route.handle = [this, asked, pattern = part.pattern, rows, ranked_by = listing ? listing->ranked_by : nullptr](
                     const Request&, Responder reply) {
    AskEach(asked, pattern, "", reply.Rendering([rows, ranked_by](const Responses& responses) {
      return MergeRows(responses, rows, ranked_by);
    }));
  };
  return route;
}

}  // namespace chronik::admin
