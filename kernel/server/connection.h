// SPDX-License-Identifier: Apache-2.0
// One client connection on its shard: frames in, responses out in the order of the requests, everything bounded.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kernel/security/session.h"
#include "kernel/server/dispatcher.h"
#include "kernel/server/listener.h"
#include "kernel/server/send_backlog.h"
#include "kernel/server/server_state.h"
#include "kernel/server/stream.h"

namespace chronik::server {

class EvictableWrite;

// The shard's thread only. It has a place of the server (ServerState::Enter) until it is closed; its memory counts
// until the last request in flight lets go of it.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::shared_ptr<ServerState> state, ShardState& shard, std::shared_ptr<const Listener> listener,
             boost::asio::ip::tcp::socket socket);
  ~Connection();

  void Start();
  // Takes no more requests; closes once those in flight are answered.
  void Drain();
  void Close();

  // How long memory will have been taken by what the peer does not get on with: half a request at its pace so far, or
  // an answer of which it reads nothing.
  std::chrono::duration<double> KeepsMemory() const;
  // Memory is short: closes if it keeps some for too long.
  void MakeWay();

 private:
  struct Slot {  // one request in flight, in order of arrival
    uint64_t id;
    bool large = false;  // Dispatcher::AnswerMayBeLarge
    bool answered = false;
    ByteChain response;
    size_t charged = 0;
    std::optional<std::string> end = {};          // the connection ends here, for this reason
    std::optional<int> pipeline = {};             // Dispatcher::PipelineOf
    std::unique_ptr<ResponseSource> source = {};  // set if the response is evictable
    std::optional<std::string> hang_up = {};      // nothing is written from here on, for this reason
  };

  struct NextRequest {         // the one that begins the block
    size_t weight = 0;         // 0: light, or not weighed yet
    size_t trusted_bytes = 0;  // so much is allocated before it has arrived, while memory is plentiful
  };

  void Read();
  bool MayTake(size_t bytes);
  bool OthersHoldFarTooMuch() const;
  void Pause();
  void WaitForMemory();
  size_t FrameBytes() const;
  void Grow(size_t bytes);
  void DropBlock();
  void OnRead(size_t bytes);
  void OnReadError(const boost::system::error_code& error);
  bool TakeFrames();
  void GiveWay();
  void NoteProgress();
  bool CheckLength(int32_t length);
  bool Weigh(size_t start, size_t size);
  bool MustWait(bool large, std::optional<int> pipeline);
  void Dispatch(Bytes frame, bool large, std::optional<int> pipeline);
  void Followed();
  void OnAnswer(uint64_t id, Responder::Kind kind, ByteChain response, const std::string& why,
                std::unique_ptr<ResponseSource> source);
  void Write();
  void WriteEvictable();
  void Send(std::span<boost::asio::const_buffer> parts);
  void OnWritten(const boost::system::error_code& error);
  bool IsMemoryPlentiful() const;
  bool HasFreeSlot() const;
  bool MayRead() const;
  void Charge(size_t bytes);
  void Uncharge(size_t bytes);
  void Sent();
  void EndTurn();
  void ArmTimer();
  void WakeAt(std::chrono::steady_clock::time_point when);
  void OnTimer();
  std::chrono::duration<double> HalfRequestTakes() const;
  std::chrono::duration<double> Unread() const;
  std::chrono::duration<double> UnreadKeepsMemory() const;
  void TakeNoMore();
  void HangUp(const std::string& why);
  void RefuseInTurn(std::string why);   // after the answers to what was asked before
  void Refuse(const std::string& why);  // closes, and says so in the log
  bool Identified() const { return greeted_ && session_->identified(); }
  bool BlocksLobby();
  bool HasBacklog();
  bool IsThrottled();
  bool CloseIfRevoked();

  const std::shared_ptr<ServerState> keep_state_;
  ServerState& state_;
  ShardState& shard_;
  const std::shared_ptr<const Listener> listener_;
  Stream stream_;
  boost::asio::steady_timer timer_;
  const std::string peer_;
  const std::shared_ptr<security::Session> session_;
  std::chrono::steady_clock::time_point identify_by_;
  std::shared_ptr<void> place_;  // api::Admission
  Lobby::Ticket ticket_ = 0;
  int stalled_checks_ = 0;  // in the lobby, since the last step of TLS or SASL
  bool greeted_ = false;
  bool throttled_ = false;
  // [begin_, end_) of the block has arrived and is not taken yet.
  Bytes block_;
  size_t begin_ = 0;
  size_t end_ = 0;
  size_t block_charged_ = 0;
  bool block_shared_ = false;  // requests have slices of it
  // When the half request in the block began, and when it last made progress; how much of it was there then.
  std::chrono::steady_clock::time_point half_began_;
  std::chrono::steady_clock::time_point half_since_;
  size_t half_then_ = 0;
  bool reading_ = false;
  bool closed_ = false;
  bool draining_ = false;
  bool ending_ = false;  // draining because of the client; the last answers have limits.last_answers_timeout
  std::optional<std::chrono::steady_clock::time_point> hung_up_;  // since when it only reads
  bool writing_ = false;
  bool rests_ = false;  // nothing is under way: only the idle timeout wakes it, or what arrives
  bool taking_frames_ = false;
  bool gives_way_ = false;  // other tasks of the shard run before the next request is taken
  std::optional<std::chrono::steady_clock::time_point> paused_since_;  // not reading, for reasons of ours
  bool waits_for_memory_ = false;
  bool has_turn_ = false;  // ServerState::TakeTurn
  NextRequest next_;
  uint64_t next_id_ = 0;
  std::deque<Slot> slots_;
  size_t charged_ = 0;
  std::vector<ByteChain> out_;  // being written
  std::vector<boost::asio::const_buffer> out_parts_;
  size_t out_charged_ = 0;
  SendBacklog backlog_;
  bool large_in_flight_ = false;          // in slots_ or out_
  std::shared_ptr<WaitSignal> followed_;  // of the large one in flight, until something follows it
  bool large_in_out_ = false;
  bool holds_large_answer_ = false;          // counted in ServerState::large_answers
  bool next_waits_ = false;                  // the next request in the block; nothing is read until it was taken
  std::weak_ptr<EvictableWrite> evictable_;  // being written, in place of out_
  std::chrono::steady_clock::time_point last_activity_;
  std::chrono::steady_clock::time_point last_sent_;  // of out_, something
};

}  // namespace chronik::server
