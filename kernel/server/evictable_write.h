// SPDX-License-Identifier: Apache-2.0
// Writes one response that has a ResponseSource to a socket. While the socket is full no operation refers to the
// response's bytes, so ResponseMemory may evict them; they are rebuilt when the client reads again.
#pragma once

#include <chrono>
#include <memory>
#include <optional>

#include "kernel/base/response_source.h"
#include "kernel/server/response_memory.h"
#include "kernel/server/send_pieces.h"
#include "kernel/server/server_state.h"
#include "kernel/server/stream.h"

namespace chronik::server {

// Used on the connection's shard only. It keeps itself alive until `done` has run.
class EvictableWrite final : public std::enable_shared_from_this<EvictableWrite>, private ResponseMemory::Holder {
 public:
  enum class Outcome : uint8_t { kSent, kSocketFailed, kRecordsGone };
  // Must keep the socket and both states alive.
  using Done = UniqueFunction<void(Outcome)>;

  EvictableWrite(Stream& stream, ServerState& server, ShardState& shard, ByteChain response,
                 std::unique_ptr<ResponseSource> source, Done done);
  ~EvictableWrite() override;
  EvictableWrite(const EvictableWrite&) = delete;
  EvictableWrite& operator=(const EvictableWrite&) = delete;

  // `done` may run inside this call. Closing the socket ends the write with kSocketFailed.
  void Start() { Send(); }
  std::chrono::steady_clock::time_point last_progress() const { return last_progress_; }

 private:
  void Send();
  boost::system::error_code Send(SendPiece& piece);
  void AwaitSocket();
  void OnWritable();
  void OnEvicted() override;
  void StopHolding();
  void Uncharge();
  void Finish(Outcome outcome);

  Stream& stream_;
  ServerState& server_;
  ShardState& shard_;
  ByteChain response_;  // empty while evicted
  const size_t size_;
  size_t sent_ = 0;
  const std::unique_ptr<ResponseSource> source_;
  std::optional<ResponseMemory::Ticket> held_;
  std::chrono::steady_clock::time_point last_progress_ = std::chrono::steady_clock::now();
  Done done_;
};

}  // namespace chronik::server
