// SPDX-License-Identifier: Apache-2.0
// One connection under Thrift's framed binary protocol, with limits, and with what Thrift's sockets lack: waiting for
// an end of the connection while no call is under way, and cutting it from another thread.
#pragma once

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>
#include <thrift/transport/TSocket.h>

#include <memory>
#include <string>
#include <utility>

#include "plugins/transport_thrift/env.h"

namespace chronik_transport_thrift {

// What an unaccepted connection may send in one message.
inline constexpr size_t kGreetingBytesMax = 8 << 10;

// A `deliver` may follow unanswered ones while their frames count for less than this.
inline constexpr size_t kUnansweredBytesMax = 8 << 20;
inline constexpr size_t kFrameCostBytes = 128;  // on top of its size

// An accepted connection, which is plain until its first byte shows that it is TLS.
class AcceptedSocket final : public apache::thrift::transport::TSocket {
 public:
  explicit AcceptedSocket(int fd) : TSocket(fd) {}
  // Gives the descriptor up; closing the socket would shut the connection down.
  int Release() { return std::exchange(socket_, THRIFT_INVALID_SOCKET); }
};

class Link {
 public:
  // Takes one message of up to kGreetingBytesMax at a time, until Establish.
  Link(Env& env, std::shared_ptr<apache::thrift::transport::TSocket> socket);
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;
  ~Link();

  // For a link of an AcceptedSocket, before protocol(): waits for the first byte, and switches to TLS if the peer uses
  // it. Returns why the connection is refused, or an empty string. Throws like a read.
  std::string Admit();
  bool encrypted() const;

  const std::shared_ptr<apache::thrift::protocol::TProtocol>& protocol() const { return protocol_; }
  // Greeted: longer messages, and the idle timeout for every read and write.
  void Establish();
  // The identity that the other end proved; empty without TLS. After the first message was read.
  std::string Identity() const;
  const std::string& remote() const { return remote_; }

  // Ends the connection; whoever reads or writes fails at once. [any]
  void Cut();

  enum class Event { kWoken, kReadable, kTimeout };
  // Between calls: until `wake` is set, the other end says something or closes, or time is up.
  Event Wait(const Wake& wake, uint64_t timeout_ns) const;
  bool ended_by_peer() const;
  // What an exception of a call on this connection means.
  Loss LossOf(const std::exception& e) const;

 private:
  void Use(std::shared_ptr<apache::thrift::transport::TSocket> socket);
  void SetTimeout(uint64_t timeout_ns);

  Env& env_;
  std::shared_ptr<apache::thrift::transport::TSocket> socket_;
  std::shared_ptr<apache::thrift::transport::TFramedTransport> framed_;
  std::shared_ptr<apache::thrift::protocol::TProtocol> protocol_;
  bool established_ = false;
  int fd_ = -1;  // our own duplicate, which nobody closes under us
  std::string remote_;
};

// A connected socket, as the settings want it: plain or TLS. Takes the descriptor over.
std::shared_ptr<apache::thrift::transport::TSocket> MakeDialledSocket(Env& env, int fd);

}  // namespace chronik_transport_thrift
