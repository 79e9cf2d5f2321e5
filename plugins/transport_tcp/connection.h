// SPDX-License-Identifier: Apache-2.0
// One connection as a sequence of frames in both directions, with signs of life.
//
// Its public methods and all calls of its owner are on the transport's loop. Its I/O begins there too, and may move to
// an I/O thread, which then reads, checks, delivers and writes the lane's frames. The two sides share only the members
// that say so, and otherwise post to each other.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "plugins/transport_tcp/env.h"
#include "plugins/transport_tcp/inlet.h"
#include "plugins/transport_tcp/outlet.h"
#include "plugins/transport_tcp/placement.h"
#include "plugins/transport_tcp/send_queue.h"
#include "plugins/transport_tcp/socket.h"

namespace chronik_transport_tcp {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  class Owner {
   public:
    // Any frame that is not for an inlet, and no sign of life.
    virtual void OnFrame(Connection& connection, const Header& header, const sdk::Buffer& body) = 0;
    virtual void OnLost(Connection& connection, const Loss& loss) = 0;  // the last call
    virtual void OnRoom(uint32_t lane) = 0;                             // after the outlet refused a frame

   protected:
    ~Owner() = default;
  };

  // The owner outlives the connection or closes it.
  static std::shared_ptr<Connection> Make(Env& env, std::unique_ptr<Socket> socket, Owner& owner);
  ~Connection();

  // --- until MoveToIoThread
  // Begins to read, taking bodies of up to `body_bytes_max`.
  void Start(size_t body_bytes_max);
  // From a greeting to a lane: another owner, another limit, signs of life from now on.
  void Establish(Owner& owner, size_t body_bytes_max);
  // Make this a stripe of a lane.
  void ReadInto(std::shared_ptr<Inlet> inlet);
  void WriteFrom(std::shared_ptr<Outlet> outlet, uint32_t lane);
  Socket& socket() { return *socket_; }
  void CloseAfterWriting();

  // --- at any time
  // For a stripe. The move follows between two writes; further calls do nothing.
  void MoveToIoThread();
  const std::shared_ptr<SendQueue>& queue() const { return queue_; }
  void Send(Kind kind, uint64_t id, std::string_view body) { queue_->PushUrgent(MakeFrame(kind, id, body)); }
  // To be called about every third of the shortest timeout.
  void Tick(uint64_t now_ns);
  // The owner hears nothing more.
  void Close();
  bool closed() const { return owner_ == nullptr; }
  // The peer broke the protocol: a line in the log, and the connection is lost.
  void Reject(const std::string& what);
  void RejectKind(Kind kind);

 private:
  struct Partial {
    Header header;
    sdk::WritableBuffer body;
    size_t filled = 0;
  };

  Connection(Env& env, std::unique_ptr<Socket> socket, Owner& owner);
  void ReportLoss(const Loss& loss);
  // A function that any thread may call, and that runs `step` on the I/O side if the connection still exists.
  std::function<void()> Trigger(void (Connection::*step)());

  // --- the I/O side
  template <class Fn>
  void OnLoop(Fn fn);
  void Move();
  void Shut();
  void Lose(const Loss& loss);
  void Breach(const std::string& what);
  void CheckTimeouts(uint64_t now_ns);
  void Read();
  void OnRead(error_code ec, size_t bytes);
  void Parse();
  bool ParseOne();
  bool Admit(const Header& header);
  bool BeginBody(const Header& header);
  void Deliver(const Header& header, sdk::Buffer body);
  void Resume();
  void Pump();
  void Write();
  void OnWritten(error_code ec, size_t bytes);
  void WrittenBatch();

  // Shared by both sides: constant, or safe on any thread.
  Env& env_;
  const std::shared_ptr<Placement> placement_;
  std::shared_ptr<SendQueue> queue_;
  std::function<void()> resume_;
  std::atomic<uint64_t> check_due_ns_{0};  // spares an idle I/O thread the ticks
  // Shared, and written only before the move.
  std::shared_ptr<boost::asio::io_context> io_thread_;
  bool moved_ = false;
  bool closing_ = false;  // when everything is written

  Owner* owner_;  // the loop's; null once closed

  // The I/O side's, from here on.
  const std::unique_ptr<Socket> socket_;
  bool moving_ = false;  // no write begins, and no read once the last write is done
  bool shut_ = false;
  bool established_ = false;

  std::shared_ptr<Inlet> inlet_;
  size_t body_bytes_max_ = 0;
  std::vector<std::byte> received_;  // [begin_, end_) has been read and not been parsed
  size_t begin_ = 0;
  size_t end_ = 0;
  bool reading_ = false;
  bool paused_ = false;               // until resume_ is called
  bool starved_ = false;              // no memory for the next body: again at the next tick
  std::optional<uint64_t> admitted_;  // the number of the frame that is being read for the inlet
  std::optional<Partial> partial_;
  uint64_t heard_ns_ = 0;

  std::shared_ptr<Outlet> outlet_;
  size_t writer_ = 0;  // of the outlet
  uint32_t lane_ = 0;
  bool writing_ = false;
  std::vector<OutFrame> batch_;
  std::vector<HeaderBytes> headers_;               // of batch_
  std::vector<boost::asio::const_buffer> pieces_;  // of batch_, [next_piece_, end) is not yet written
  size_t next_piece_ = 0;
  std::vector<boost::asio::const_buffer> turn_;  // what is being written now
  uint64_t spoke_ns_ = 0;
};

}  // namespace chronik_transport_tcp
