// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/remote_admin.h"

#include <cstdint>
#include <format>
#include <memory>
#include <optional>
#include <string_view>

#include "kernel/admin/endpoint.h"
#include "kernel/admin/errors.h"
#include "kernel/admin/uri.h"
#include "kernel/protocol/chronik_admin.h"
#include "kernel/security/acl_names.h"

namespace chronik::main {
namespace {

// A response can describe every partition, and is outside the memory budget until it is complete.
constexpr size_t kRemoteRequestsMax = 4;

protocol::ChronikAdminResponse ToKafkaResponse(const admin::Response& response) {
  return {static_cast<int16_t>(response.status), Bytes::Copy(std::string_view(response.body))};
}

void ReplyToAdmin(api::Call& call, const admin::Response& response) { call.Reply(ToKafkaResponse(response)); }

api::Permission PermissionOf(admin::Right right) {
  switch (right) {
    case admin::Right::kDescribe: return api::kDescribeCluster;
    case admin::Right::kDescribeConfigs: return api::kDescribeConfigsCluster;
    case admin::Right::kAlter: break;
  }
  return api::kAlterCluster;
}

// Names the route, since all commands share one Kafka API. The body may hold a password, and is left out.
void AuditDenial(const api::Call& call, const admin::Request& request, const std::string& lacking) {
  security::AuditSink* const audit = call.services.security().audit;
  if (audit == nullptr) return;
  security::AuditEvent event{security::AuditEvent::Kind::kDenied,
                             request.principal,
                             request.listener,
                             request.address,
                             "ChronikAdmin",
                             std::format("{} for {} {}", lacking, request.method, request.path)};
  if (!request.group.empty()) event.groups = {request.group};
  audit->Record(std::move(event));
}

}  // namespace

// Its timer owns it, so that the call ends on its shard even if no answer comes.
struct RemoteAdmin::Pending {
  api::CallPtr call;
  Executor::TimerId timer{};
};

void RemoteAdmin::Serve(api::CallPtr call) {
  protocol::ChronikAdminRequest asked;
  if (!call->Decode(&asked)) return;
  const admin::Limits limits;
  if (asked.method.size() + asked.target.size() > limits.header_bytes || asked.body.size() > limits.body_bytes)
    return ReplyToAdmin(*call, admin::ErrorResponse(413, "too_large", "a target may have 8 KiB, and a body 64 KiB"));
  std::optional<admin::Request> request = admin::SplitTarget(asked.target);
  if (!request) return ReplyToAdmin(*call, admin::BadRequest("the target is no percent-encoded path"));
  request->method = asked.method;
  request->body = asked.body.text();
  request->principal = call->session.principal();
  request->address = call->session.address();
  request->listener = call->session.listener();
  if (const std::string why = Refusal(*call, *request); !why.empty())
    return ReplyToAdmin(*call, admin::ErrorResponse(403, "forbidden", why));
  if (++in_flight_ <= kRemoteRequestsMax) return Forward(std::move(call), *std::move(request));
  --in_flight_;
  ReplyToAdmin(*call, admin::ErrorResponse(429, "busy", "other remote requests are under way; nothing was done"));
}

std::string RemoteAdmin::Refusal(const api::Call& call, admin::Request& request) const {
  const api::Permission needed =
      PermissionOf(api_ != nullptr ? api_->RightFor(request) : admin::RightOfMethod(request.method));
  const security::Verdict verdict = call.access.Judge(needed, metadata::kClusterResource);
  if (!verdict.allowed) {
    request.group = verdict.group;
    const std::string operation(security::NameOf(needed.operation));
    AuditDenial(call, request, std::format("{} cluster '{}'", operation, metadata::kClusterResource));
    return std::format("authorization failed: {} needs the operation '{}' on the cluster", request.principal,
                       operation);
  }
  const bool off = api_ == nullptr || mode_ == "off";
  if (!off && (call.access.enforced() || mode_ == "open")) {
    request.group = verdict.group;
    return "";
  }
  if (request.method != "GET") AuditDenial(call, request, "admin.remote");
  if (off) return "admin.remote or admin.listen is off on this broker";
  return "without security.authorization this command works only on the broker's machine, with --data-dir, --config or "
         "--admin; admin.remote = \"open\" allows it to every client";
}

void RemoteAdmin::Forward(api::CallPtr call, admin::Request request) {
  Executor& shard = *shards_[call->shard.value];
  const auto pending = std::make_shared<Pending>(Pending{std::move(call)});
  pending->timer = shard.Schedule(admin::Limits().answer_timeout, [this, pending] {
    Finish(*pending, ToKafkaResponse(admin::ErrorResponse(504, "timed_out", "the broker did not answer in time")));
  });
  const auto respond = [this, &shard, weak = std::weak_ptr(pending)](const admin::Response& response) {
    // The body may be large, so it is copied before it reaches the shard.
    shard.Post([this, &shard, weak, response = ToKafkaResponse(response)] {
      const auto waiting = weak.lock();
      if (!waiting) return;
      shard.Cancel(waiting->timer);
      Finish(*waiting, response);
    });
  };
  thread_->Post([this, request = std::move(request), respond]() mutable {
    try {
      api_->Handle(std::move(request), respond);
    } catch (const std::exception& error) {
      respond(admin::ErrorResponse(500, "internal", error.what()));
    }
  });
}

void RemoteAdmin::Finish(Pending& pending, const protocol::ChronikAdminResponse& response) {
  if (!pending.call) return;
  --in_flight_;
  std::exchange(pending.call, nullptr)->Reply(response);
}

}  // namespace chronik::main
