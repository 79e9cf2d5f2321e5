// SPDX-License-Identifier: Apache-2.0
// Hands the requests of connections to the Kafka API handlers.
#pragma once

#include <utility>

#include "kernel/api/table.h"
#include "kernel/api/weight.h"
#include "kernel/base/endian.h"
#include "kernel/server/dispatcher.h"
#include "kernel/server/request_metrics.h"

namespace chronik::server {

class ApiDispatcher final : public Dispatcher {
 public:
  ApiDispatcher(api::Services& services, host::MetricsRegistry& metrics)
      : services_(services),
        metrics_(services.rows(), metrics),
        throttled_(metrics.Counter("chronik_quota_throttle_seconds_total",
                                   "Throttle time of the responses to clients over their quotas")) {}

  bool AnswerMayBeLarge(ByteView frame) const override { return api::AnswerMayBeLarge(services_.rows(), frame); }
  std::optional<int> PipelineOf(ByteView frame) const override { return api::PipelineOf(frame); }
  Result<size_t> WeightOf(const Bytes& frame, size_t max) const override {
    return api::WeightOf(services_.rows(), frame, max);
  }
  void Dispatch(Request request, Responder responder) override {
    const bool bare = request.origin.session && request.origin.session->expects_bare_message();
    const int16_t key =
        !bare && request.frame.size() >= sizeof(int16_t) ? LoadBig<int16_t>(request.frame.data()) : int16_t{-1};
    api::Dispatch(
        services_, request.shard, std::move(request.frame),
        [this, key, shard = request.shard, began = services_.Now(request.shard),
         responder = std::move(responder)](api::Answer answer) mutable {
          if (answer.kind != api::Answer::Kind::kClose || !answer.errors.empty())
            metrics_.OnAnswered(key, services_.Now(shard) - began, answer.errors);
          if (answer.throttled > Duration(0)) throttled_.Add(std::chrono::duration<double>(answer.throttled).count());
          switch (answer.kind) {
            case api::Answer::Kind::kReply: return responder.Reply(std::move(answer.frame), std::move(answer.source));
            case api::Answer::Kind::kNothing: return responder.NoReply();
            case api::Answer::Kind::kClose:
              return answer.hang_up ? responder.HangUp(std::move(answer.why)) : responder.Close(std::move(answer.why));
          }
        },
        std::move(request.origin));
  }
  Result<api::Admission> Admit(ShardId shard, const std::string& address) override {
    return services_.Admit(shard, address);
  }
  void OnTlsFailure(const security::Session& session, const std::string& why) override {
    if (security::AuditSink* const audit = services_.security().audit)
      audit->Record(
          {security::AuditEvent::Kind::kAuthenticationFailed, "", session.listener(), session.address(), "TLS", why});
  }

 private:
  api::Services& services_;
  RequestMetrics metrics_;
  host::Metric& throttled_;
};

}  // namespace chronik::server
