// SPDX-License-Identifier: Apache-2.0
// Typed requests and notices over Calls. Shard 0 only.
#pragma once

#include <utility>

#include "kernel/base/async.h"
#include "kernel/cluster/calls.h"
#include "kernel/cluster/rpc_messages.h"

namespace chronik::cluster {

// See Calls::Call for the errors.
template <class Response, class Request>
void Call(Calls& calls, NodeId to, Method method, const Request& request, Duration timeout,
          Callback<Result<Response>> done) {
  calls.Call(to, method, Encode(request), timeout, [done = std::move(done)](const Result<Bytes>& response) mutable {
    done(response.ok() ? Decode<Response>(*response) : Result<Response>(response.error()));
  });
}

// Registers `handler(NodeId from, Request, Callback<Result<Response>>)`.
template <class Request, class Response, class Handler>
void Serve(Calls& calls, Method method, Handler handler) {
  calls.Handle(method, [handler = std::move(handler)](NodeId from, ByteView bytes, Calls::Answer answer) {
    Result<Request> request = Decode<Request>(bytes);
    if (!request.ok()) return answer(Error{ErrorCode::kInvalidArgument, request.error().message});
    handler(from, *std::move(request), [answer = std::move(answer)](const Result<Response>& response) mutable {
      answer(response.ok() ? Result<Bytes>(Encode(*response)) : response.error());
    });
  });
}

// Registers `handler(NodeId from, Notice)`. A notice that cannot be read is dropped.
template <class Notice, class Handler>
void Subscribe(Calls& calls, Topic topic, Handler handler) {
  calls.Handle(topic, [handler = std::move(handler)](NodeId from, ByteView bytes) {
    if (Result<Notice> notice = Decode<Notice>(bytes); notice.ok()) handler(from, *std::move(notice));
  });
}

}  // namespace chronik::cluster
