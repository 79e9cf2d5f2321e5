// SPDX-License-Identifier: Apache-2.0
// A blocking TCP connection to a broker. Any error, and two minutes without progress, end the process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "kernel/base/bytes.h"
#include "kernel/protocol/header.h"
#include "kernel/protocol/reader.h"
#include "tools/bench/generator/fail.h"

namespace chronik::generator {

// The size, the header and the body of a request, in one block.
template <class Request>
Bytes EncodeRequest(const Request& request, int16_t version, int32_t correlation_id) {
  const protocol::RequestHeader header{Request::kApiKey, version, correlation_id, "chronik-load"};
  return protocol::EncodeRequestFrame(header, request).Flatten();
}

class Connection {
 public:
  // Connects to the first of `addresses`, host:port[,host:port], that accepts.
  explicit Connection(const std::string& addresses);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  const std::string& address() const { return address_; }

  // The id for the next request. Responses must carry the ids in the same order.
  int32_t NextCorrelationId() { return requests_++; }
  int32_t in_flight() const { return requests_ - responses_; }

  // With `more`, the bytes wait for those of the next call.
  void Write(ByteView bytes, bool more = false);
  // Sends a part of a file without copying it.
  void WriteFile(int file, size_t offset, size_t size);

  // Reads the size and the header of the next response, which must be of a version without tagged fields.
  void BeginResponse();
  // Bytes of the current response that have not been read. Reading beyond them is an error.
  size_t remaining() const { return remaining_; }
  void Read(MutableByteView into);
  // Discards bytes without copying them.
  void Skip(size_t size);
  Bytes ReadBytes(size_t size);

  template <class Response>
  Response Receive(int16_t version) {
    BeginResponse();
    protocol::Reader reader(ReadBytes(remaining_));
    Response response;
    if (const Status status = response.Decode(reader, version); !status.ok()) {
      Fail(address_ + " sent a malformed " + std::string(Response::kName) + ": " + status.error().message);
    }
    return response;
  }

  template <class Response, class Request>
  Response Call(const Request& request, int16_t version) {
    Write(EncodeRequest(request, version, NextCorrelationId()));
    return Receive<Response>(version);
  }

 private:
  void Take(uint8_t* into, size_t size, int flags);
  // The number of bytes that a system call moved; 0 if it was interrupted.
  size_t Moved(int64_t result, const char* action) const;

  std::string address_;
  int socket_ = -1;
  int32_t requests_ = 0;
  int32_t responses_ = 0;
  size_t remaining_ = 0;
};

}  // namespace chronik::generator
