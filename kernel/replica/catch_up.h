// SPDX-License-Identifier: Apache-2.0
// Streams entries from a leader's log to one follower that is behind. Each message waits for the recovery rates
// (recovery_throttle.h) and for room in the peer's window (peer_windows.h), is read, and is sent. The next one does not
// wait for its answer. The Raft core says where the stream goes on, also after a loss.
//
// Shard thread only. Owned by a shared_ptr; destroying it ends the stream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "kernel/base/ring.h"
#include "kernel/base/timer.h"
#include "kernel/replica/options.h"

namespace chronik::replica {

// The leader's replica. Each `append` is an AppendRequest with `read_through`.
class CatchUpHost {
 public:
  // True if the follower was told to read the entries from the archive.
  virtual bool ReferToArchive(const raft::Message& append) = 0;
  // Calls back with no entries if they cannot be read now.
  virtual void ReadForFollower(raft::Message append, uint64_t max_bytes, UniqueFunction<void(RaftMessage)> done) = 0;
  virtual void SendToFollower(RaftMessage append, uint64_t bytes) = 0;

 protected:
  ~CatchUpHost() = default;
};

class CatchUp : public std::enable_shared_from_this<CatchUp> {
 public:
  CatchUp(Executor& executor, const Options& options, CatchUpHost& host, NodeId to)
      : executor_(executor), options_(options), host_(host), to_(to), patience_(executor) {}
  ~CatchUp();
  CatchUp(const CatchUp&) = delete;
  CatchUp& operator=(const CatchUp&) = delete;

  // Replaces the pending request. An urgent one is exempt from the rates, and goes first in the window. It never sends
  // entries from inside the call.
  void Request(raft::Message append, bool urgent);
  // After each answer of the follower.
  void OnProgress(const raft::PeerStatus& follower);

  bool idle() const { return !request_ && inflight_.empty(); }
  bool throttled() const { return stage_ == Stage::kQueued; }

 private:
  enum class Stage : uint8_t { kNone, kQueued, kReading };  // of the next message
  struct Sent {
    PeerWindows::Ticket ticket;
    LogIndex last;
    Instant time;
  };

  PeerWindows& windows() const { return options_.recovery->windows(); }
  void Advance();
  void AskWindow();
  void Read(uint64_t max_bytes);
  void Send(RaftMessage append);
  void Abandon();
  void AwaitAnswer();

  Executor& executor_;
  const Options& options_;
  CatchUpHost& host_;
  const NodeId to_;
  std::optional<raft::Message> request_;
  bool urgent_ = false;
  Stage stage_ = Stage::kNone;
  std::optional<PeerWindows::Ticket> ticket_;
  Ring<Sent> inflight_;
  // Until the follower acknowledges entries it gets one small message at a time: its disk may be full or stuck.
  bool follower_takes_ = false;
  Timer patience_;
};

}  // namespace chronik::replica
