// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/peer.h"

#include <utility>

#include "plugins/transport_tcp/dialer.h"

namespace chronik_transport_tcp {

Peer::Peer(Env& env, uint64_t id) : env_(env), id_(id) {}
Peer::~Peer() = default;

chr_status Peer::Send(uint32_t lane, std::span<const chr_buf> bufs) {
  std::shared_ptr<const Session> session;
  {
    const std::scoped_lock lock(mutex_);
    session = session_;
  }
  const size_t bytes = TotalBytes(bufs);
  if (bytes == 0 || bytes > env_.settings.max_frame_bytes) return CHR_E_INVALID;
  if (session == nullptr) return CHR_E_CLOSED;
  if (bytes > session->max_frame_bytes) return CHR_E_INVALID;
  return session->lanes[lane]->Push(MakeFrame(Kind::kFrame, 0, bufs, env_.settings.body_checksum));
}

chr_status Peer::OpenStream(std::string_view header, const sdk::StreamEvents& events, Stream*& out) {
  std::shared_ptr<const Session> session;
  {
    const std::scoped_lock lock(mutex_);
    session = session_;
  }
  return session == nullptr ? CHR_E_CLOSED : session->streams->Open(header, events, out);
}

void Peer::Dial(const sdk::Address& address) {
  if (dialer_ != nullptr) {
    if (address_ == address) return;
    dialer_->Stop();
    const Loss moved{CHR_E_IO, "moved to another address"};
    if (session_ != nullptr) OnDown(moved);
  }
  address_ = address;
  status_.OnDial();
  dialer_ = std::make_shared<Dialer>(env_, *this, address);
  dialer_->Start();
}

void Peer::Remove(const Loss& loss) {
  status_.OnRemoved();
  if (dialer_ != nullptr) dialer_->Stop();
  Withdraw(loss);
}

void Peer::Tick(uint64_t now_ns) {
  if (dialer_ != nullptr) dialer_->Tick(now_ns);
}

void Peer::OnUp(Session session) {
  {
    const std::scoped_lock lock(mutex_);
    session_ = std::make_shared<const Session>(std::move(session));
  }
  env_.counters.connects.Add();
  status_.OnUp();
}

// Senders hear CHR_E_CLOSED from here on, then the streams end.
void Peer::Withdraw(const Loss& loss) {
  std::shared_ptr<const Session> session;
  {
    const std::scoped_lock lock(mutex_);
    session.swap(session_);
  }
  if (session != nullptr) session->streams->CloseAll(loss.status, loss.why);
}

void Peer::OnDown(const Loss& loss) {
  env_.counters.losses.Add();
  Withdraw(loss);
  status_.OnDown(loss);
}

void Peer::OnRoom(uint32_t lane) { env_.sink.Writable(id_, lane); }

void Peer::OnInboundUp() {
  if (dialer_ != nullptr) dialer_->Hurry();
}

void Peer::OnDialFailed(const Loss& loss) { status_.OnDialFailed(loss); }

void Peer::OnPong() {
  if (session_ != nullptr) status_.OnPong();
}

// If only the peer's session has ended, the answer to a ping says so.
void Peer::OnInboundDown(const Loss& loss) {
  if (status_.OnInboundDown(loss) && session_ != nullptr && dialer_ != nullptr) dialer_->Probe();
}

void Peer::OnInboundRefused(const Loss& loss) { status_.OnInboundRefused(loss, session_ != nullptr); }

}  // namespace chronik_transport_tcp
