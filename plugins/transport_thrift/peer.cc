// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_thrift/peer.h"

#include <utility>

namespace chronik_transport_thrift {

std::shared_ptr<OutboundSession> Peer::session() const {
  const std::scoped_lock lock(mutex_);
  return session_;
}

chr_status Peer::Send(uint32_t lane, std::span<const chr_buf> bufs) {
  const size_t bytes = TotalBytes(bufs);
  if (bytes == 0 || bytes > env_.settings.max_frame_bytes) return CHR_E_INVALID;
  const auto to = session();
  return to == nullptr ? CHR_E_CLOSED : to->Send(lane, bufs);
}

chr_status Peer::OpenStream(std::string_view header, const sdk::StreamEvents& events, Stream*& out) {
  const auto to = session();
  return to == nullptr ? CHR_E_CLOSED : to->streams().Open(header, events, out);
}

void Peer::Dial(const sdk::Address& address) {
  if (status_.removed()) return;
  if (dialer_ != nullptr) {
    if (address_ == address) return;
    const Loss moved{CHR_E_IO, "moved to another address"};
    const bool was_connected = session() != nullptr;
    if (was_connected) OnDown(moved);
    dialer_->Stop(moved);
  }
  address_ = address;
  status_.OnDial();
  dialer_ = std::make_shared<Dialer>(env_, *this, address);
  dialer_->Start();
}

void Peer::Remove(const Loss& loss) {
  status_.OnRemoved();
  {
    const std::scoped_lock lock(mutex_);
    session_.reset();
  }
  if (dialer_ != nullptr) dialer_->Stop(loss);
}

void Peer::OnUp(std::shared_ptr<OutboundSession> session) {
  {
    const std::scoped_lock lock(mutex_);
    session_ = std::move(session);
  }
  env_.counters.connects.Add();
  status_.OnUp();
}

// Senders hear CHR_E_CLOSED from here on.
void Peer::OnDown(const Loss& loss) {
  env_.counters.losses.Add();
  {
    const std::scoped_lock lock(mutex_);
    session_.reset();
  }
  status_.OnDown(loss);
}

void Peer::OnInboundUp() {
  if (dialer_ != nullptr) dialer_->Hurry();
}

void Peer::OnDialFailed(const Loss& loss) { status_.OnDialFailed(loss); }

void Peer::OnPong() {
  if (session() != nullptr) status_.OnPong();
}

// If only the peer's session has ended, the answer to a ping says so.
void Peer::OnInboundDown(const Loss& loss) {
  if (status_.OnInboundDown(loss) && dialer_ != nullptr) dialer_->Probe();
}

void Peer::OnInboundRefused(const Loss& loss) { status_.OnInboundRefused(loss, session() != nullptr); }

}  // namespace chronik_transport_thrift
