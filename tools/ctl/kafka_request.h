// SPDX-License-Identifier: Apache-2.0
// One request of Kafka's protocol and its answer, for what the librdkafka of Debian 12 does not know.
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/protocol/header.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

// Sends the frame to one bootstrap server after the other until one answers; that answer, without its size. What is
// asked may be done twice, so it must not matter. Failure(kNotReachable) if none answers in time: the outcome is
// unknown then. SecurityFailure if TLS or SASL fails.
Bytes AskBroker(const Globals& globals, const ByteChain& frame);

inline constexpr int32_t kCorrelationId = 1;  // a connection has one request in flight

template <class Request>
ByteChain EncodeRequest(const Request& request, int16_t version) {
  const protocol::RequestHeader header{Request::kApiKey, version, kCorrelationId, "chronikctl"};
  return protocol::EncodeRequestFrame(header, request);
}

template <class Response>
Response DecodeResponse(const Bytes& bytes, int16_t version) {
  protocol::Reader reader(bytes);
  protocol::ResponseHeader answered;
  Status read = answered.Decode(reader, protocol::ResponseHeaderVersion(Response::kApiKey, version));
  if (read.ok() && answered.correlation_id != kCorrelationId)
    read = Error{ErrorCode::kInvalidArgument, "an answer to another request"};
  Response response;
  if (read.ok()) read = response.Decode(reader, version);
  if (!read.ok()) throw Failure(kFailed, "the broker's answer cannot be read: " + read.error().message);
  return response;
}

// By default in the newest version that is known here: brokers and chronikctl are of one release.
template <class Response, class Request>
Response Ask(const Globals& globals, const Request& request, int16_t version = Request::kHighestVersion) {
  return DecodeResponse<Response>(AskBroker(globals, EncodeRequest(request, version)), version);
}

}  // namespace chronik::ctl
