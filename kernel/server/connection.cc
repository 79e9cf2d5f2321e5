// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <chrono>
#include <cstring>
#include <utility>

#include "kernel/base/endian.h"
#include "kernel/base/log.h"
#include "kernel/server/buffers.h"
#include "kernel/server/evictable_write.h"
#include "kernel/server/greeting.h"
#include "kernel/server/round_trip.h"

namespace chronik::server {
namespace {

namespace asio = boost::asio;
using SteadyClock = std::chrono::steady_clock;

constexpr size_t kLengthBytes = 4;
constexpr uint32_t kShortestRequest = 8;  // api key, version, correlation id
// A slice keeps its whole block alive, but the tail cache counts only a batch's own bytes. Smaller requests are
// therefore copied.
constexpr size_t kSliceBytesMin = kReadAheadBytes / 8 * 7;
constexpr size_t kTrustedBytesMax = 2 << 20;
constexpr size_t kLightRequestBytes = 512;  // shorter requests are not worth weighing
constexpr auto kTimerStep = std::chrono::seconds(5);
constexpr auto kLobbyCheck = std::chrono::seconds(1);
constexpr auto kTaskTime = std::chrono::milliseconds(1);  // many small requests, and few large ones
constexpr auto kMemoryRetry = std::chrono::milliseconds(20);

// The kernel waits 40 ms for an answer that could carry the acknowledgement of what arrived, and a client with Nagle's
// algorithm (librdkafka's default) sends nothing before it has that: it would have one request under way where it
// may have five, and each would cost a sync of its own (decision 32).
void AcknowledgeNow(asio::ip::tcp::socket& socket) {
  const int on = 1;
  (void)::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
}

}  // namespace

Connection::Connection(std::shared_ptr<ServerState> state, ShardState& shard, std::shared_ptr<const Listener> listener,
                       asio::ip::tcp::socket socket)
    : keep_state_(std::move(state)),
      state_(*keep_state_),
      shard_(shard),
      listener_(std::move(listener)),
      stream_(std::move(socket)),
      timer_(shard.shard->io()),
      peer_(PeerOf(stream_.socket())),
      session_(std::make_shared<security::Session>(listener_->name, AddressOf(peer_), listener_->sasl)),
      identify_by_(SteadyClock::now() + state_.limits.authentication_timeout),
      last_activity_(SteadyClock::now()) {}

Connection::~Connection() {
  Uncharge(charged_);
  if (holds_large_answer_) --state_.large_answers;
  if (!closed_) state_.Leave();
}

void Connection::Start() {
  boost::system::error_code ignored;
  stream_.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
  stream_.socket().non_blocking(true, ignored);  // for EvictableWrite and TLS
  ArmTimer();
  Greet({*state_.dispatcher, shard_, *listener_, stream_, *session_, place_, ticket_, state_.limits},
        [self = shared_from_this()](const Status& status) {
          if (self->closed_) return;
          if (!status.ok())
            return status.error().message.empty() ? self->Close() : self->Refuse(status.error().message);
          self->greeted_ = true;
          self->stalled_checks_ = 0;
          self->Read();
        });
}

void Connection::Charge(size_t bytes) {
  charged_ += bytes;
  state_.bytes.fetch_add(bytes, std::memory_order_relaxed);
}

void Connection::Uncharge(size_t bytes) {
  charged_ -= bytes;
  state_.bytes.fetch_sub(bytes, std::memory_order_relaxed);
}

bool Connection::IsMemoryPlentiful() const { return state_.bytes.load() < state_.limits.total_bytes_max / 4; }

bool Connection::HasFreeSlot() const {
  if (!session_->identified()) return slots_.empty();
  return slots_.size() < state_.limits.requests_in_flight_max ||
         (slots_.size() < state_.limits.pipelined_requests_max && IsMemoryPlentiful());
}

bool Connection::MayRead() const {
  return !closed_ && !draining_ && !next_waits_ && !gives_way_ && !throttled_ && HasFreeSlot() &&
         (charged_ < state_.limits.connection_bytes_max || slots_.empty());
}

// A client that ignores its throttle time waits all the same.
bool Connection::IsThrottled() {
  if (!session_->muted_until) return false;
  const Duration left = *std::exchange(session_->muted_until, std::nullopt) - shard_.shard->Now();
  if (left <= Duration(0)) return false;
  throttled_ = true;
  shard_.shard->Schedule(left, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->throttled_ = false;
    self->last_activity_ = SteadyClock::now();
    if (self->TakeFrames()) self->Read();
  });
  return true;
}

bool Connection::CloseIfRevoked() {
  if (stream_.tls() == nullptr || !stream_.tls()->IsRevoked()) return false;
  const std::string why = "TLS: the client's certificate was revoked: " + stream_.tls()->PeerSubject().value_or("");
  state_.dispatcher->OnTlsFailure(*session_, why);
  Refuse(why);
  return true;
}

// Whether so many bytes more may be taken for what is still arriving.
bool Connection::MayTake(size_t bytes) {
  if (state_.bytes.load(std::memory_order_relaxed) + bytes <= state_.limits.total_bytes_max) return true;
  MakeRoom(keep_state_);
  if (!slots_.empty()) return false;  // its own answers will make room
  if (bytes == 0 || has_turn_) return true;
  has_turn_ = state_.TakeTurn();
  return has_turn_;
}

void Connection::Pause() {
  if (!paused_since_) paused_since_ = SteadyClock::now();
}

// The last resort against many answers that were asked for while there was room.
bool Connection::OthersHoldFarTooMuch() const {
  return state_.bytes.load(std::memory_order_relaxed) - charged_ > 2 * state_.limits.total_bytes_max;
}

// Others hold the memory: tries again soon.
void Connection::WaitForMemory() {
  Pause();
  if (std::exchange(waits_for_memory_, true)) return;
  shard_.shard->Schedule(kMemoryRetry, [self = shared_from_this()] {
    self->waits_for_memory_ = self->next_waits_ = false;
    if (self->TakeFrames()) self->Read();
  });
}

// Of the request that begins the block, once its length is there.
size_t Connection::FrameBytes() const {
  return kLengthBytes + static_cast<uint32_t>(LoadBig<int32_t>(block_.data() + begin_));
}

// Moves what is there into a block of `bytes`.
void Connection::Grow(size_t bytes) {
  const size_t present = end_ - begin_;
  uint8_t* fresh = nullptr;
  Bytes bigger = Bytes::Allocate(bytes, &fresh);
  if (present > 0) std::memcpy(fresh, block_.data() + begin_, present);
  block_ = std::move(bigger);
  block_shared_ = false;
  begin_ = 0;
  end_ = present;
  Uncharge(block_charged_);
  block_charged_ = bytes - kReadAheadBytes;
  Charge(block_charged_);
}

void Connection::DropBlock() {
  block_ = Bytes();
  begin_ = end_ = 0;
  Uncharge(std::exchange(block_charged_, 0));
}

// Reads into the block; grows it towards the request's length as its bytes arrive, never far ahead of them.
void Connection::Read() {
  if (ticket_ != 0 && Identified()) shard_.lobby.Leave(std::exchange(ticket_, 0));
  if (reading_ || closed_) return;
  if (!MayRead()) return Pause();
  const size_t present = end_ - begin_;
  size_t wanted = kReadAheadBytes;
  const size_t trusted = IsMemoryPlentiful() ? next_.trusted_bytes : 0;
  if (present >= kLengthBytes) wanted = std::min(FrameBytes(), std::max({kFirstReadBytes, kGrowth * present, trusted}));
  const bool full = block_.size() - begin_ < wanted || block_.size() == end_;
  const size_t target = full ? std::max(wanted, kReadAheadBytes) : block_.size();
  const size_t more = std::max(target, kReadAheadBytes + block_charged_) - kReadAheadBytes - block_charged_;
  if (!MayTake(more)) return WaitForMemory();
  if (full) Grow(target);
  if (const auto since = std::exchange(paused_since_, std::nullopt)) {
    half_since_ = SteadyClock::now();
    half_began_ += half_since_ - *since;
  }
  reading_ = true;
  stream_.AsyncReadSome(asio::buffer(block_.unsafe_mutable_data() + end_, block_.size() - end_),
                        [self = shared_from_this()](const boost::system::error_code& error, size_t bytes) {
                          self->reading_ = false;
                          if (self->closed_) return self->DropBlock();
                          if (error) return self->OnReadError(error);
                          self->OnRead(bytes);
                        });
}

void Connection::OnReadError(const boost::system::error_code& error) {
  if (error != asio::error::eof) return Close();
  // It may have closed one direction only, and wait for its answers.
  TakeNoMore();
  Drain();
}

void Connection::OnRead(size_t bytes) {
  last_activity_ = SteadyClock::now();
  if (rests_) ArmTimer();
  end_ += bytes;
  state_.bytes_in->Add(static_cast<double>(bytes));
  if (!TakeFrames()) return;
  NoteProgress();
  Read();
}

void Connection::NoteProgress() {
  const size_t half = end_ - begin_;
  if (half_then_ == 0) {
    half_began_ = last_activity_;
  } else if (half - half_then_ < kProgressBytes) {
    return;
  }
  half_then_ = half;
  half_since_ = last_activity_;
}

// The shard has other connections, and its partitions have heartbeats to send: the rest of the block waits for a task
// of its own.
void Connection::GiveWay() {
  gives_way_ = true;
  shard_.shard->Post([self = shared_from_this()] {
    self->gives_way_ = false;
    if (self->TakeFrames()) self->Read();
  });
}

// Dispatches the whole requests in the block, as far as they may be taken now. False: the connection was closed.
bool Connection::TakeFrames() {
  taking_frames_ = true;
  const auto began = SteadyClock::now();
  const uint64_t first_id = next_id_;
  while (!closed_ && end_ - begin_ >= kLengthBytes && MayRead() && !IsThrottled() && !CloseIfRevoked()) {
    const auto length = LoadBig<int32_t>(block_.data() + begin_);
    if (!CheckLength(length)) break;
    const auto size = static_cast<size_t>(length);
    if (end_ - begin_ - kLengthBytes < size) break;
    const size_t start = begin_ + kLengthBytes;
    const ByteView frame(block_.data() + start, size);
    const bool bare = session_->expects_bare_message();
    const bool large = !bare && state_.dispatcher->AnswerMayBeLarge(frame);
    const std::optional<int> pipeline = bare ? std::nullopt : state_.dispatcher->PipelineOf(frame);
    if (!bare && !Weigh(start, size)) break;
    next_waits_ = MustWait(large, pipeline);
    if (next_waits_) break;
    begin_ = start + size;
    // The broker patches record batches in place, so a request's bytes must be its own: they are, as slices do not
    // overlap.
    if (size < kSliceBytesMin) {
      Dispatch(Bytes::Copy(frame), large, pipeline);
    } else {
      block_shared_ = true;
      Dispatch(block_.Slice(start, size), large, pipeline);
    }
    if (begin_ < end_ && SteadyClock::now() - began > kTaskTime) GiveWay();
  }
  if (begin_ == end_ && !closed_ && !reading_) {
    // The block now belongs to the requests, unless it has only been copied from. (While a read is under way the socket
    // still writes into its free part.)
    if (std::exchange(block_shared_, false) || block_charged_ > 0) block_ = Bytes();
    begin_ = end_ = 0;
    Uncharge(std::exchange(block_charged_, 0));
  }
  if (next_id_ != first_id && !slots_.empty()) AcknowledgeNow(stream_.socket());
  taking_frames_ = false;
  return !closed_;
}

// False: the request is refused.
bool Connection::Weigh(size_t start, size_t size) {
  if (next_.weight != 0 || size < kLightRequestBytes) return true;
  const Result<size_t> weight =
      state_.dispatcher->WeightOf(block_.Slice(start, size), state_.limits.request_weight_max);
  if (!weight.ok()) RefuseInTurn(weight.error().message);
  next_.weight = weight.ok() && *weight > kReadAheadBytes ? *weight : 0;
  return weight.ok();
}

// Whether the next request has to wait for earlier ones, or for memory.
bool Connection::MustWait(bool large, std::optional<int> pipeline) {
  // A fetch does not end the wait of another: two consumers on one connection would do that to each other without end.
  if (!large) Followed();
  if (!slots_.empty() && (!pipeline || pipeline != slots_.back().pipeline)) return true;
  if (large && large_in_flight_) return true;
  // The size of the answer is not known yet. Only answers that cannot be evicted hold a fetch back, so that producers
  // that fill the memory do not starve consumers.
  const bool answer_fits = !large || state_.large_answers.load() == 0 || MayTake(1);
  if (answer_fits && (next_.weight == 0 || state_.weights.TryTake(next_.weight, large))) return false;
  WaitForMemory();
  return true;
}

bool Connection::CheckLength(int32_t length) {
  const bool identified = session_->identified();
  const uint32_t longest = identified ? state_.limits.request_bytes_max : state_.limits.authentication_bytes_max;
  const uint32_t shortest = session_->expects_bare_message() ? 1 : kShortestRequest;
  if (length >= static_cast<int32_t>(shortest) && static_cast<uint32_t>(length) <= longest) return true;
  std::string hint = GuessProtocol(block_.text().substr(begin_, end_ - begin_));
  if (hint.empty()) {
    hint = std::string("it is not the Kafka protocol, or the limit ") +
           (identified ? "broker.socket_request_max_bytes" : "security.authentication_max_bytes") + " is too low";
  }
  RefuseInTurn("a request of " + std::to_string(length) + " bytes; " + hint);
  return false;
}

void Connection::Refuse(const std::string& why) {
  state_.Refused(peer_, why);
  Close();
}

void Connection::RefuseInTurn(std::string why) {
  slots_.push_back({next_id_++, false, true, {}, 0, std::move(why)});
  TakeNoMore();
  Write();
}

// Requests that are in flight are still answered, as their clients would repeat them; the connection ends then.
void Connection::TakeNoMore() {
  draining_ = true;
  if (std::exchange(ending_, true)) return;
  Followed();
  ArmTimer();
}

// Closing the socket would discard the requests that wait in it, and a client with acks=0 never repeats them.
void Connection::HangUp(const std::string& why) {
  if (hung_up_) return;
  hung_up_ = SteadyClock::now();
  state_.Refused(peer_, why);
  boost::system::error_code ignored;
  static_cast<void>(stream_.socket().shutdown(asio::ip::tcp::socket::shutdown_send, ignored));
}

void Connection::Dispatch(Bytes frame, bool large, std::optional<int> pipeline) {
  state_.requests->Increment();
  const uint64_t id = next_id_++;
  large_in_flight_ |= large;
  half_then_ = 0;
  next_.trusted_bytes = std::min(2 * frame.size(), kTrustedBytesMax);  // growing the block would copy it
  stalled_checks_ = 0;
  const size_t charged = frame.size() + (slots_.size() < state_.limits.requests_in_flight_max ? 0 : kRequestStateBytes);
  slots_.push_back({id, large, false, {}, charged, std::nullopt, pipeline});
  Charge(charged);
  const size_t weight = std::exchange(next_.weight, 0);
  Responder responder([self = shared_from_this(), id, weight](Responder::Kind kind, ByteChain response,
                                                              const std::string& why,
                                                              std::unique_ptr<ResponseSource> source) {
    if (weight != 0) self->state_.weights.Release(weight);
    self->OnAnswer(id, kind, std::move(response), why, std::move(source));
  });
  Origin origin{.peer = peer_, .session = session_};
  if (paused_since_) origin.queued = SteadyClock::now() - *paused_since_;
  if (large) {
    origin.followed = followed_ = std::make_shared<WaitSignal>();
    origin.round_trip = RoundTrip(stream_.socket().native_handle());
    if (has_turn_) Followed();  // others wait for the turn, so this one does not wait for data
  }
  shard_.shard->RunAs("request", [&] {
    state_.dispatcher->Dispatch({std::move(frame), shard_.id, std::move(origin)}, std::move(responder));
  });
}

// Answers leave in order, so a fetch that waits for data must not keep back what was asked for behind it.
void Connection::Followed() {
  if (const auto followed = std::exchange(followed_, nullptr)) followed->End();
}

void Connection::OnAnswer(uint64_t id, Responder::Kind kind, ByteChain response, const std::string& why,
                          std::unique_ptr<ResponseSource> source) {
  if (closed_ || CloseIfRevoked()) return;
  CHRONIK_CHECK(!slots_.empty() && id >= slots_.front().id && id - slots_.front().id < slots_.size())
      << "an answer to a request that is not in flight";
  Slot& slot = slots_[id - slots_.front().id];
  slot.answered = true;
  // Responses above the limit evict each other and are read many times, which is still better than closing.
  const bool crowded = !has_turn_ && OthersHoldFarTooMuch();
  const bool evictable = source && response.size() > std::max(kReadAheadBytes, source->kept_bytes()) &&
                         (response.size() <= state_.limits.evictable_bytes_max || crowded);
  size_t kept = evictable ? source->kept_bytes() : response.size();
  if (kind == Responder::Kind::kClose) {
    slot.end = why;
  } else if (kind == Responder::Kind::kHangUp) {
    slot.hang_up = why;
  } else if (kept > kReadAheadBytes && crowded) {
    slot.end = "no memory is left for an answer of " + std::to_string(response.size()) +
               " bytes (broker.memory_budget, broker.max_request_memory)";
    kept = 0;
  } else {
    slot.response = std::move(response);
    if (evictable) slot.source = std::move(source);
    if (slot.large && kept > kReadAheadBytes && !std::exchange(holds_large_answer_, true)) ++state_.large_answers;
  }
  source.reset();  // it shares the response's memory
  // The request's memory is free; the response's is taken until it is sent.
  Uncharge(std::exchange(slot.charged, kept));
  Charge(slot.charged);
  if (slot.end) TakeNoMore();
  if (!ending_ && session_->state() == security::Session::State::kFailed) return RefuseInTurn(session_->failure());
  Write();
}

// Sends the answered requests at the head of the queue in one call.
void Connection::Write() {
  if (writing_ || closed_) return;
  backlog_.Share(stream_.socket().native_handle(), state_.limits.send_backlog_bytes_max, state_.connections());
  while (!slots_.empty() && slots_.front().answered && !slots_.front().end && out_.size() < 64) {
    Slot& slot = slots_.front();
    if (slot.hang_up && !out_.empty()) break;
    if (slot.hang_up) HangUp(*slot.hang_up);
    if (slot.source && out_.empty() && !hung_up_) return WriteEvictable();
    if (slot.source && !hung_up_) break;
    large_in_out_ |= slot.large;
    out_charged_ += slot.charged;
    if (!slot.response.empty() && !hung_up_) out_.push_back(std::move(slot.response));
    slots_.pop_front();
  }
  if (out_.empty()) {
    Sent();
    if (!slots_.empty() && slots_.front().end) return Refuse(*slots_.front().end);
    if (has_turn_ && slots_.empty()) EndTurn();
    if (draining_ && slots_.empty()) return Close();
    // Unless this request was over before Dispatch returned: then the loop there goes on.
    next_waits_ = false;  // TakeFrames decides again
    if (!taking_frames_ && TakeFrames()) Read();
    return;
  }
  for (const ByteChain& response : out_) {
    for (const Bytes& part : response.parts()) out_parts_.emplace_back(part.data(), part.size());
    state_.bytes_out->Add(static_cast<double>(response.size()));
  }
  writing_ = true;
  Send(out_parts_);
}

// Sends the response at the head of the queue, which has a source.
void Connection::WriteEvictable() {
  Slot slot = std::move(slots_.front());
  slots_.pop_front();
  large_in_out_ |= slot.large;
  out_charged_ += slot.charged;
  state_.bytes_out->Add(static_cast<double>(slot.response.size()));
  writing_ = true;
  auto done = [self = shared_from_this()](EvictableWrite::Outcome outcome) {
    using enum EvictableWrite::Outcome;
    if (outcome == kRecordsGone && !self->closed_)
      self->Refuse("it did not read a Fetch response before its records were deleted, compacted or moved");
    self->OnWritten(outcome == kSent ? boost::system::error_code() : asio::error::connection_aborted);
  };
  const auto write = std::make_shared<EvictableWrite>(stream_, state_, shard_, std::move(slot.response),
                                                      std::move(slot.source), std::move(done));
  evictable_ = write;
  write->Start();
}

// As much as the socket takes: asio::async_write would offer it 64 KiB and 16 parts at a time.
void Connection::Send(std::span<asio::const_buffer> parts) {
  last_sent_ = SteadyClock::now();  // from now on the peer has its time to read
  stream_.AsyncWriteSome(parts,
                         [self = shared_from_this(), parts](const boost::system::error_code& error, size_t bytes) {
                           const auto rest = SkipBytes(parts, bytes);
                           error || rest.empty() ? self->OnWritten(error) : self->Send(rest);
                         });
}

void Connection::OnWritten(const boost::system::error_code& error) {
  writing_ = false;
  evictable_.reset();
  Sent();
  if (closed_) return;
  if (error) return Close();
  last_activity_ = SteadyClock::now();  // it is alive
  Write();
}

// What was in out_ costs nothing any more.
void Connection::Sent() {
  out_.clear();
  out_parts_ = std::vector<asio::const_buffer>();  // its memory, too
  Uncharge(std::exchange(out_charged_, 0));
  if (!std::exchange(large_in_out_, false)) return;
  large_in_flight_ = false;
  if (std::exchange(holds_large_answer_, false)) --state_.large_answers;
}

void Connection::ArmTimer() {
  rests_ = false;
  WakeAt(SteadyClock::now() + (ending_ ? state_.limits.last_answers_timeout
                                       : std::min<SteadyClock::duration>(kTimerStep, state_.limits.partial_timeout)));
}

void Connection::WakeAt(SteadyClock::time_point when) {
  timer_.expires_at(Identified() ? when : std::min({when, identify_by_, SteadyClock::now() + kLobbyCheck}));
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (!error && self && !self->closed_) self->OnTimer();
  });
}

// Whether others wait for this connection's place, and it was the client's turn for three whole intervals.
bool Connection::BlocksLobby() {
  if (stream_.tls() != nullptr && stream_.tls()->TakeProgress()) stalled_checks_ = 0;
  const bool waits_for_us = !slots_.empty() || (stream_.tls() != nullptr && stream_.tls()->on_worker());
  return shard_.lobby.IsInside(ticket_) && !waits_for_us && ++stalled_checks_ > 3 && shard_.lobby.crowded();
}

// Whether requests that the client has sent are not done with yet. They may still be in the socket.
bool Connection::HasBacklog() {
  boost::system::error_code ignored;
  return !slots_.empty() || !reading_ || end_ > begin_ || stream_.socket().available(ignored) > 0;
}

void Connection::OnTimer() {
  const auto now = SteadyClock::now();
  // The wait for a place in the lobby is not the client's fault.
  if (ticket_ != 0 && !shard_.lobby.IsInside(ticket_)) identify_by_ = now + state_.limits.authentication_timeout;
  if (!Identified() && now >= identify_by_)
    return Refuse("it did not authenticate within security.authentication_timeout");
  if (BlocksLobby()) return Refuse("it authenticates slowly while other clients wait for memory");
  if (Unread() > state_.limits.idle_timeout) return Refuse("it does not read its responses");
  if (hung_up_ && now - *hung_up_ > state_.limits.partial_timeout && !HasBacklog()) return Close();
  if (ending_ && !writing_) {
    const auto end = std::ranges::find_if(slots_, [](const Slot& slot) { return slot.end.has_value(); });
    return end == slots_.end() ? Close() : Refuse(*end->end);
  }
  if (!ending_ && reading_ && end_ > begin_ && now - half_since_ > state_.limits.partial_timeout)
    return RefuseInTurn("half a request, and little or nothing more for too long");
  if (slots_.empty() && !writing_ && !throttled_ && now - last_activity_ > state_.limits.idle_timeout) return Close();
  if (state_.weights.crowded()) Followed();
  rests_ = slots_.empty() && !writing_ && begin_ == end_ && !hung_up_;
  if (rests_) return WakeAt(last_activity_ + state_.limits.idle_timeout);
  ArmTimer();
  if (state_.bytes.load(std::memory_order_relaxed) > state_.limits.total_bytes_max) MakeWay();
}

std::chrono::duration<double> Connection::HalfRequestTakes() const {
  if (draining_ || !reading_ || block_charged_ == 0) return {};
  const auto so_far = SteadyClock::now() - half_began_;
  if (so_far < state_.limits.partial_timeout / 8) return {};  // too early to tell
  return so_far * (static_cast<double>(FrameBytes()) / static_cast<double>(end_ - begin_));
}

std::chrono::duration<double> Connection::Unread() const {
  if (!writing_) return {};
  const auto evictable = evictable_.lock();
  return SteadyClock::now() - (evictable ? evictable->last_progress() : last_sent_);
}

// An evictable response gives its memory back without closing the connection.
std::chrono::duration<double> Connection::UnreadKeepsMemory() const {
  return evictable_.expired() || out_charged_ > kReadAheadBytes ? Unread() : std::chrono::duration<double>();
}

std::chrono::duration<double> Connection::KeepsMemory() const {
  return std::max(HalfRequestTakes(), UnreadKeepsMemory());
}

void Connection::MakeWay() {
  constexpr const char* kShort = " while memory is short (broker.max_request_memory)";
  if (UnreadKeepsMemory() > state_.limits.partial_timeout)
    return Refuse(std::string("it does not read its responses") + kShort);
  if (HalfRequestTakes() > state_.limits.partial_timeout)
    RefuseInTurn(std::string("half a request that comes slowly") + kShort);
}

void Connection::EndTurn() {
  has_turn_ = false;
  state_.EndTurn();
}

void Connection::Drain() {
  draining_ = true;
  Followed();  // nobody waits for data any more
  if (slots_.empty() && !writing_) Close();
}

void Connection::Close() {
  if (std::exchange(closed_, true)) return;
  stream_.Close();
  place_.reset();
  shard_.lobby.Leave(std::exchange(ticket_, 0));
  timer_.cancel();
  for (const Slot& slot : slots_) {
    if (slot.answered) Uncharge(slot.charged);
  }
  slots_.clear();
  Followed();  // a fetch keeps its memory until it is answered
  session_->closed.End();
  if (!reading_) DropBlock();
  if (has_turn_) EndTurn();
  shard_.connections.erase(shared_from_this());
  state_.Leave();
}

}  // namespace chronik::server
