// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/inbound.h"

#include <openssl/rand.h>

#include <algorithm>
#include <utility>

namespace chronik_transport_tcp {
namespace {

constexpr size_t kStreamBodyBytesMax = std::max(kStreamWriteBytesMax, kStreamHeaderBytesMax);
// The early frames of a lane: enough for each of its stripes to be a turn ahead.
constexpr uint64_t kReorderBytesMax = kStripesMax * kTurnBytes;

// Whoever knows the token may add connections to the session.
Token NewToken() {
  Token token;
  if (RAND_bytes(reinterpret_cast<unsigned char*>(token.data()), static_cast<int>(token.size())) != 1) {
    throw sdk::Error(CHR_E_INTERNAL, "no random numbers");
  }
  return token;
}

}  // namespace

InboundSession::InboundSession(Env& env, uint64_t peer, std::string identity, uint64_t deadline_ns, Lost lost)
    : env_(env),
      peer_(peer),
      identity_(std::move(identity)),
      deadline_ns_(deadline_ns),
      lost_(std::move(lost)),
      token_(NewToken()) {}

bool InboundSession::Adopt(size_t lane, std::shared_ptr<Connection> connection) {
  if (first_connections_[lane] != nullptr || closed_) return false;
  connection->Establish(*this, lane == kStreamLane ? kStreamBodyBytesMax : env_.settings.max_frame_bytes);
  first_connections_[lane] = std::move(connection);
  return true;
}

bool InboundSession::has_all_lanes() const {
  return std::ranges::all_of(first_connections_, [](const auto& lane) { return lane != nullptr; });
}

void InboundSession::Complete() {
  complete_ = true;
  streams_ = std::make_shared<StreamMux>(env_, peer_, first_connections_[kStreamLane]->queue(), true);
  const uint64_t window_bytes = std::min(kReorderBytesMax, env_.settings.max_queued_bytes);
  for (uint32_t lane = 0; lane < CHR_LANE_COUNT; ++lane) {
    lanes_.push_back({std::make_shared<Inlet>(env_.sink, peer_, lane, window_bytes), Stripes(env_)});
    AddStripe(lane, first_connections_[lane]);
  }
}

bool InboundSession::TakesStripe(size_t lane) const {
  return lane < lanes_.size() && lanes_[lane].stripes.size() < kStripesMax;
}

void InboundSession::AddStripe(size_t lane, std::shared_ptr<Connection> connection) {
  auto& [inlet, stripes] = lanes_[lane];
  connection->Establish(*this, env_.settings.max_frame_bytes);
  connection->ReadInto(inlet);
  stripes.Add(std::move(connection));
  stripes.Spread(inlet->work(), env_.host.MonoNs());
}

void InboundSession::Resume(uint32_t lane) { lanes_[lane].inlet->Resume(); }

void InboundSession::Tick(uint64_t now_ns) {
  const auto self = shared_from_this();
  if (!complete_ && now_ns >= deadline_ns_) {
    Loss loss{CHR_E_TIMEOUT, "the session was not complete within the connect_timeout"};
    Close(loss);
    return lost_(*this, loss);
  }
  for (auto& [inlet, stripes] : lanes_) {
    stripes.Spread(inlet->work(), now_ns);
    stripes.Tick(now_ns);
  }
  for (size_t lane = lanes_.size(); lane < kConnections; ++lane) {
    if (first_connections_[lane] != nullptr) first_connections_[lane]->Tick(now_ns);
  }
}

void InboundSession::Close(const Loss& loss) {
  if (std::exchange(closed_, true)) return;
  for (auto& [inlet, stripes] : lanes_) {
    inlet->Close();
    stripes.Close();
  }
  for (const auto& connection : first_connections_) {
    if (connection != nullptr) connection->Close();
  }
  if (streams_ != nullptr) streams_->CloseAll(loss.status, loss.why);
}

void InboundSession::OnFrame(Connection& connection, const Header& header, const sdk::Buffer& body) {
  const auto self = shared_from_this();
  if (header.kind == Kind::kPong) return;
  if (header.kind == Kind::kRefuse && !complete_) {
    const auto ending = DecodeEnding(body.bytes());
    return OnLost(connection, {CHR_E_DENIED, "refused by the peer: " + (ending ? ending->text : std::string())});
  }
  if (!complete_ || &connection != first_connections_[kStreamLane].get()) return connection.RejectKind(header.kind);
  if (const std::string broken = streams_->OnFrame(header, body); !broken.empty()) connection.Reject(broken);
}

void InboundSession::OnLost(Connection&, const Loss& loss) {
  if (closed_) return;
  const auto self = shared_from_this();
  Close(loss);
  lost_(*this, loss);
}

}  // namespace chronik_transport_tcp
