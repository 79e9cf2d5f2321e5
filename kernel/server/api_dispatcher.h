// SPDX-License-Identifier: Apache-2.0
// Hands the requests of connections to the Kafka API handlers.
#pragma once

#include <utility>

#include "kernel/api/table.h"
#include "kernel/base/endian.h"
#include "kernel/server/dispatcher.h"
#include "kernel/server/request_metrics.h"

namespace chronik::server {

class ApiDispatcher final : public Dispatcher {
 public:
  ApiDispatcher(api::Services& services, host::MetricsRegistry& metrics) : services_(services), metrics_(metrics) {}

  bool AnswerMayBeLarge(ByteView frame) const override { return api::AnswerMayBeLarge(frame); }
  std::optional<int> PipelineOf(ByteView frame) const override { return api::PipelineOf(frame); }
  void Dispatch(Request request, Responder responder) override {
    const int16_t key = request.frame.size() >= sizeof(int16_t) ? LoadBig<int16_t>(request.frame.data()) : int16_t{-1};
    api::Dispatch(
        services_, request.shard, std::move(request.frame),
        [this, key, shard = request.shard, began = services_.Now(request.shard),
         responder = std::move(responder)](api::Answer answer) mutable {
          if (answer.kind != api::Answer::Kind::kClose || !answer.errors.empty())
            metrics_.OnAnswered(key, services_.Now(shard) - began, answer.errors);
          switch (answer.kind) {
            case api::Answer::Kind::kReply: return responder.Reply(std::move(answer.frame), std::move(answer.source));
            case api::Answer::Kind::kNothing: return responder.NoReply();
            case api::Answer::Kind::kClose: return responder.Close(std::move(answer.why));
          }
        },
        std::move(request.origin));
  }

 private:
  api::Services& services_;
  RequestMetrics metrics_;
};

}  // namespace chronik::server
