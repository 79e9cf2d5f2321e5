// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/connection.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cstring>
#include <utility>

#include "plugins/transport_tcp/stream.h"

namespace chronik_transport_tcp {

namespace asio = boost::asio;

namespace {

constexpr size_t kGreetingReadBytes = kHeaderBytes + kGreetingBytesMax;
constexpr size_t kReadBytes = 32 << 10;
// A peer that makes us answer faster than it reads.
constexpr size_t kUrgentFramesMax = 4096;

Loss LossOf(error_code ec) {
  namespace error = asio::error;
  // TLS needs no close alert here: frames say themselves where they end.
  if (ec == error::eof || ec == error::connection_reset || ec == error::broken_pipe) {
    return {CHR_E_CLOSED, "the peer closed the connection"};
  }
  if (ec == error::timed_out) return {CHR_E_TIMEOUT, "the peer fell silent"};
  return {CHR_E_IO, ec.message()};
}

}  // namespace

std::shared_ptr<Connection> Connection::Make(Env& env, std::unique_ptr<Socket> socket, Owner& owner) {
  const std::shared_ptr<Connection> made(new Connection(env, std::move(socket), owner));
  made->queue_ = std::make_shared<SendQueue>(made->Trigger(&Connection::Pump));
  made->resume_ = made->Trigger(&Connection::Resume);
  return made;
}

Connection::Connection(Env& env, std::unique_ptr<Socket> socket, Owner& owner)
    : env_(env),
      placement_(std::make_shared<Placement>(env.loop)),
      owner_(&owner),
      socket_(std::move(socket)),
      received_(kGreetingReadBytes) {
  heard_ns_ = spoke_ns_ = env_.host.MonoNs();
}

Connection::~Connection() {
  if (queue_ != nullptr) queue_->Close();
}

std::function<void()> Connection::Trigger(void (Connection::*step)()) {
  return [placement = placement_, alive = weak_from_this(), step] {
    placement->Post([alive, step] {
      if (const auto self = alive.lock()) (*self.*step)();
    });
  };
}

// --- on the transport's loop -----------------------------------------------------------------------------------------

void Connection::Start(size_t body_bytes_max) {
  body_bytes_max_ = body_bytes_max;
  Read();
}

void Connection::Establish(Owner& owner, size_t body_bytes_max) {
  owner_ = &owner;
  body_bytes_max_ = body_bytes_max;
  established_ = true;
  heard_ns_ = env_.host.MonoNs();
}

void Connection::ReadInto(std::shared_ptr<Inlet> inlet) { inlet_ = std::move(inlet); }

void Connection::WriteFrom(std::shared_ptr<Outlet> outlet, uint32_t lane) {
  outlet_ = std::move(outlet);
  writer_ = outlet_->AddWriter(Trigger(&Connection::Pump));
  lane_ = lane;
}

void Connection::CloseAfterWriting() {
  closing_ = true;
  Pump();
}

void Connection::MoveToIoThread() {
  if (closed() || io_thread_ != nullptr) return;
  io_thread_ = env_.io_threads.Choose(env_.scaling.threads_max());
  moving_ = io_thread_ != nullptr;
  if (moving_) Trigger (&Connection::Move)();
}

void Connection::Tick(uint64_t now_ns) {
  if (closed()) return;
  if (!moved_) return shared_from_this()->CheckTimeouts(now_ns);
  if (now_ns < check_due_ns_.load()) return;
  check_due_ns_.store(UINT64_MAX);
  placement_->Post([self = shared_from_this(), now_ns] { self->CheckTimeouts(now_ns); });
}

void Connection::Close() {
  if (std::exchange(owner_, nullptr) == nullptr) return;
  if (!moved_) return Shut();
  placement_->Post([self = shared_from_this()] { self->Shut(); });
}

void Connection::ReportLoss(const Loss& loss) {
  const auto self = shared_from_this();  // the owner may drop its reference
  Owner* const owner = owner_;
  Close();
  if (owner != nullptr && !closing_) owner->OnLost(*this, loss);
}

void Connection::Reject(const std::string& what) {
  if (closed()) return;
  env_.counters.rejects.Add();
  env_.log.Warn("closed the connection with " + socket_->remote() + ": " + what);  // the address is constant
  ReportLoss({CHR_E_IO, what});
}

void Connection::RejectKind(Kind kind) {
  Reject("a frame of kind " + std::to_string(static_cast<int>(kind)) + " where none is expected");
}

// --- the I/O side ----------------------------------------------------------------------------------------------------

// Runs `fn` on the transport's loop, unless the owner has closed the connection by then.
template <class Fn>
void Connection::OnLoop(Fn fn) {
  auto run = [alive = weak_from_this(), fn = std::move(fn)] {
    if (const auto self = alive.lock(); self != nullptr && !self->closed()) fn();
  };
  moved_ ? env_.Post(std::move(run)) : run();
}

// Always a task of its own, so that nothing on this thread's stack uses the connection after the hand-over.
void Connection::Move() {
  if (shut_ || !moving_ || writing_) return;
  if (reading_) return socket_->CancelRead();
  moving_ = false;
  const auto read = Trigger(&Connection::Read);
  const auto pump = Trigger(&Connection::Pump);
  moved_ = socket_->MoveTo(*io_thread_);
  if (moved_) placement_->MoveTo(*io_thread_);
  read();
  pump();
}

void Connection::Shut() {
  if (std::exchange(shut_, true)) return;
  queue_->Close();
  socket_->Close();
}

void Connection::Lose(const Loss& loss) {
  Shut();
  OnLoop([this, loss] { ReportLoss(loss); });
}

void Connection::Breach(const std::string& what) {
  Shut();
  OnLoop([this, what] { Reject(what); });
}

void Connection::CheckTimeouts(uint64_t now_ns) {
  if (shut_) return;
  if (std::exchange(starved_, false)) {
    // Early frames may hold the memory that this one needs. Then only the timeout ends the wait.
    if (inlet_ == nullptr || !inlet_->has_early_frames()) heard_ns_ = now_ns;
    Parse();
  }
  if (shut_ || !established_) return;
  const uint64_t idle_ns = env_.settings.idle_timeout_ns;
  // While we do not read we cannot hear. Timestamps of other threads may be a little ahead.
  if (!paused_ && now_ns > heard_ns_ + idle_ns) return Lose({CHR_E_TIMEOUT, "the peer fell silent"});
  if (!writing_ && now_ns >= spoke_ns_ + idle_ns / 3) Send(Kind::kPong, 0, {});
  check_due_ns_.store(starved_ ? 0 : std::min(heard_ns_ + idle_ns, spoke_ns_ + idle_ns / 3));
}

// --- reading ---------------------------------------------------------------------------------------------------------

void Connection::Read() {
  if (shut_ || reading_) return;
  if (moving_ && !writing_) return Trigger(&Connection::Move)();
  if (paused_ || starved_) return;
  reading_ = true;
  if (begin_ == end_) {
    begin_ = end_ = 0;
    if (established_ && received_.size() < kReadBytes) received_.resize(kReadBytes);
  } else if (begin_ > 0) {
    std::memmove(received_.data(), received_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }
  std::array<asio::mutable_buffer, 2> into;
  if (partial_) {
    const size_t missing = partial_->header.body_bytes - partial_->filled;
    into[0] = asio::buffer(partial_->body.data() + partial_->filled, std::min(missing, kTurnBytes));
    if (missing <= kTurnBytes) into[1] = asio::buffer(received_.data(), received_.size());
  } else {
    into[0] = asio::buffer(received_.data() + end_, received_.size() - end_);
  }
  socket_->ReadSome(into, [self = shared_from_this()](error_code ec, size_t bytes) { self->OnRead(ec, bytes); });
}

void Connection::OnRead(error_code ec, size_t bytes) {
  reading_ = false;
  if (shut_) return;
  if (ec == asio::error::operation_aborted) return Read();  // by Move
  if (ec) return Lose(LossOf(ec));
  env_.counters.received_bytes.Add(static_cast<double>(bytes));
  heard_ns_ = env_.host.MonoNs();
  if (partial_) {
    const size_t missing = partial_->header.body_bytes - partial_->filled;
    const size_t body = std::min(missing, bytes);
    partial_->filled += body;
    bytes -= body;
  }
  end_ += bytes;
  Parse();
}

void Connection::Parse() {
  while (!shut_ && !paused_ && !starved_ && ParseOne()) {
  }
  Read();
}

// False: more bytes are needed, or the connection is to pause or gone.
bool Connection::ParseOne() {
  if (!partial_) {
    if (end_ - begin_ < kHeaderBytes) return false;
    const auto header = DecodeHeader(std::span(received_).subspan(begin_).first<kHeaderBytes>());
    if (!header) {
      // Thrift's binary protocol has its version behind the length of the frame.
      const bool thrift = received_[begin_] == std::byte{0} && received_[begin_ + 4] == std::byte{0x80} &&
                          received_[begin_ + 5] == std::byte{1};
      Breach(thrift ? "the peer speaks transport_thrift; all nodes need the same plugins.transport.plugin"
                    : "a frame header is damaged, or not of this protocol");
      return false;
    }
    if (header->body_bytes > body_bytes_max_) {
      Breach("a frame of " + std::to_string(header->body_bytes) + " bytes, the limit is " +
             std::to_string(body_bytes_max_));
      return false;
    }
    if (header->body_bytes == 0) {
      begin_ += kHeaderBytes;
      Deliver(*header, {});
      return true;
    }
    if (!Admit(*header) || !BeginBody(*header)) return false;
  }
  if (partial_->filled < partial_->header.body_bytes) return false;
  const Header header = partial_->header;
  sdk::Buffer body = std::move(partial_->body).Freeze();
  partial_.reset();
  if (header.has_body_crc && Crc32c(body.bytes()) != header.body_crc) {
    Breach("the checksum of a frame's bytes does not fit");
    return false;
  }
  Deliver(header, std::move(body));
  return true;
}

// The inlet is asked before the body takes memory.
bool Connection::Admit(const Header& header) {
  if (inlet_ == nullptr || header.kind != Kind::kFrame || admitted_) return true;
  const Admission admission = inlet_->Admit(header, resume_);
  if (admission == Admission::kAdmitted) admitted_ = header.id;
  if (admission == Admission::kWait) paused_ = true;
  if (admission == Admission::kRepeated) Breach("frame " + std::to_string(header.id) + " came twice");
  return admitted_.has_value();
}

// Memory of exactly the frame's size: whoever keeps a small frame keeps nothing else alive.
bool Connection::BeginBody(const Header& header) {
  try {
    partial_.emplace(Partial{header, env_.host.Allocate(header.body_bytes), 0});
  } catch (const sdk::Error& e) {
    if (e.status() != CHR_E_NO_MEMORY) throw;
    env_.log.Warn("no memory for a frame of " + std::to_string(header.body_bytes) + " bytes; reading pauses");
    starved_ = true;
    check_due_ns_.store(0);
    return false;
  }
  begin_ += kHeaderBytes;
  partial_->filled = std::min<size_t>(header.body_bytes, end_ - begin_);
  std::memcpy(partial_->body.data(), received_.data() + begin_, partial_->filled);
  begin_ += partial_->filled;
  return true;
}

void Connection::Deliver(const Header& header, sdk::Buffer body) {
  if (admitted_) return inlet_->Put(*std::exchange(admitted_, std::nullopt), std::move(body), resume_);
  if (queue_->urgent_count() > kUrgentFramesMax) return Breach("asks faster than it reads the answers");
  if (established_ && header.kind == Kind::kPing) return Send(Kind::kPong, header.id, {});
  if (established_ && header.kind == Kind::kPong && header.id == 0) return;
  paused_ = moved_;  // so that a peer cannot fill the loop's queue
  OnLoop([this, header, body = std::move(body)] {
    owner_->OnFrame(*this, header, body);
    if (moved_) resume_();
  });
}

void Connection::Resume() {
  if (shut_) return;
  if (inlet_ != nullptr) inlet_->Deliver(resume_);
  if (!std::exchange(paused_, false)) return;
  heard_ns_ = env_.host.MonoNs();
  Parse();
}

// --- writing ---------------------------------------------------------------------------------------------------------

void Connection::Pump() {
  if (shut_ || writing_ || moving_) return;
  batch_.clear();
  queue_->Take(batch_);
  if (batch_.empty() && outlet_ != nullptr) outlet_->Take(writer_, batch_);
  if (batch_.empty()) {
    if (closing_) Close();
    return;
  }
  headers_.clear();
  headers_.reserve(batch_.size());  // pieces_ points into it
  pieces_.clear();
  next_piece_ = 0;
  for (const OutFrame& frame : batch_) {
    pieces_.emplace_back(headers_.emplace_back(EncodeHeader(frame.header)).data(), kHeaderBytes);
    for (const sdk::Buffer& part : frame.body) pieces_.emplace_back(part.data(), part.size());
  }
  writing_ = true;
  Write();
}

void Connection::Write() {
  // A frame larger than a turn is written in several.
  turn_.clear();
  for (size_t i = next_piece_, bytes = 0; i < pieces_.size() && bytes < kTurnBytes; bytes += turn_.back().size(), ++i) {
    turn_.push_back(asio::buffer(pieces_[i], kTurnBytes - bytes));
  }
  socket_->WriteSome(turn_, [self = shared_from_this()](error_code ec, size_t done) { self->OnWritten(ec, done); });
}

void Connection::OnWritten(error_code ec, size_t bytes) {
  if (!shut_ && ec) Lose(LossOf(ec));
  if (shut_) return batch_.clear();
  env_.counters.sent_bytes.Add(static_cast<double>(bytes));
  spoke_ns_ = env_.host.MonoNs();
  while (bytes > 0) {
    asio::const_buffer& piece = pieces_[next_piece_];
    const size_t part = std::min(bytes, piece.size());
    piece += part;
    bytes -= part;
    if (piece.size() == 0) ++next_piece_;
  }
  if (next_piece_ < pieces_.size()) return Write();
  WrittenBatch();
}

void Connection::WrittenBatch() {
  const bool room = batch_.front().header.kind == Kind::kFrame && outlet_->Written(batch_);
  writing_ = false;
  for (const OutFrame& frame : batch_) {
    if (frame.stream != nullptr) frame.stream->OnWritten(frame.header.body_bytes);
  }
  batch_.clear();  // here the lenders get their buffers back
  if (room) OnLoop([this] { owner_->OnRoom(lane_); });
  moving_ ? Trigger (&Connection::Move)() : Pump();
}

}  // namespace chronik_transport_tcp
