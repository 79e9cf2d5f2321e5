// SPDX-License-Identifier: Apache-2.0
// What a connection hands over for each request, and what it wants back.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kernel/api/connection_gate.h"
#include "kernel/base/bytes.h"
#include "kernel/base/function.h"
#include "kernel/base/ids.h"
#include "kernel/base/origin.h"
#include "kernel/base/response_source.h"

namespace chronik::server {

// The fate of one request. Exactly one of the calls, once, on the connection's shard; dropping it closes the
// connection.
class Responder {
 public:
  enum class Kind : uint8_t { kReply, kNothing, kClose, kHangUp };
  using Sink = UniqueFunction<void(Kind, ByteChain, std::string, std::unique_ptr<ResponseSource>)>;

  explicit Responder(Sink sink) : sink_(std::move(sink)) {}
  Responder(Responder&&) = default;
  Responder& operator=(Responder&&) = default;
  ~Responder() {
    if (sink_) sink_(Kind::kClose, {}, "a request was dropped", nullptr);
  }

  // A whole response frame, its size included, and optionally the means to build it again.
  void Reply(ByteChain response, std::unique_ptr<ResponseSource> source = nullptr) {
    Fire(Kind::kReply, std::move(response), {}, std::move(source));
  }
  void NoReply() { Fire(Kind::kNothing, {}, {}); }  // acks = 0
  // For what cannot be answered; `why` goes to the log.
  void Close(std::string why) { Fire(Kind::kClose, {}, std::move(why)); }
  // Likewise, but only the direction to the client ends. Its further requests are dispatched, and not answered.
  void HangUp(std::string why) { Fire(Kind::kHangUp, {}, std::move(why)); }

 private:
  void Fire(Kind kind, ByteChain response, std::string why, std::unique_ptr<ResponseSource> source = nullptr) {
    auto sink = std::exchange(sink_, nullptr);
    sink(kind, std::move(response), std::move(why), std::move(source));
  }

  Sink sink_;
};

struct Request {
  Bytes frame;    // without the length prefix; this request's alone
  ShardId shard;  // whose thread this is
  Origin origin;
};

class Dispatcher {
 public:
  virtual ~Dispatcher() = default;
  // Whether the answer to this frame may be far larger than the frame: a connection has at most one of these in flight.
  virtual bool AnswerMayBeLarge(ByteView frame) const = 0;
  // Requests of one pipeline take effect in the order of their dispatch, so several may be in flight. Any other
  // request, and one without a pipeline, is dispatched only after all earlier ones were answered.
  virtual std::optional<int> PipelineOf(ByteView frame) const = 0;
  // The memory for serving the request, beside its frame. An error above `max` closes the connection.
  virtual Result<size_t> WeightOf(const Bytes& /*frame*/, size_t /*max*/) const { return size_t{0}; }
  // The rest: on the connection's shard.
  virtual void Dispatch(Request request, Responder responder) = 0;
  // For a new connection from this IP address. An error closes it.
  virtual Result<api::Admission> Admit(ShardId, const std::string&) { return api::Admission{}; }
  virtual void OnTlsFailure(const security::Session&, const std::string&) {}
};

}  // namespace chronik::server
