// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/outbound_lanes.h"

#include <format>
#include <utility>

namespace chronik_transport_tcp {
namespace {

// Long, because the session works without the stripe, and causes such as an expired certificate last.
constexpr uint64_t kStripeRetryNs = 60'000'000'000;

}  // namespace

OutboundLanes::OutboundLanes(Env& env, Connection::Owner& owner, Listener listener)
    : env_(env), owner_(owner), listener_(std::move(listener)) {}

std::shared_ptr<Outlet> OutboundLanes::Open(std::shared_ptr<Connection> connection) {
  lanes_.push_back({std::make_shared<Outlet>(env_.settings.max_queued_bytes), Stripes(env_)});
  AddStripe(static_cast<uint32_t>(lanes_.size() - 1), std::move(connection));
  return lanes_.back().outlet;
}

void OutboundLanes::AddStripe(uint32_t lane, std::shared_ptr<Connection> connection) {
  auto& [outlet, stripes] = lanes_[lane];
  connection->Establish(owner_, 0);
  connection->WriteFrom(outlet, lane);
  stripes.Add(std::move(connection));
  stripes.Spread(outlet->work(), env_.host.MonoNs());
  DialIfTooFew();
}

void OutboundLanes::Tick(uint64_t now_ns) {
  for (auto& [outlet, stripes] : lanes_) {
    stripes.Spread(outlet->work(), now_ns);
    stripes.Tick(now_ns);
  }
  if (dialer_ != nullptr) dialer_->Tick(now_ns);
  DialIfTooFew();
}

void OutboundLanes::DialIfTooFew() {
  if (closed_ || dialer_ != nullptr) return;
  for (uint32_t lane = 0; lane < lanes_.size(); ++lane) {
    if (!lanes_[lane].stripes.too_few() || env_.host.MonoNs() < next_dial_ns_) continue;
    dialer_ = std::make_shared<StripeDialer>(
        env_, Attach{static_cast<uint8_t>(lane), listener_.token}, listener_.identity,
        [this, lane](auto connection, const std::string& failure) { OnDialled(lane, std::move(connection), failure); });
    return dialer_->Start(listener_.endpoint);
  }
}

void OutboundLanes::OnDialled(uint32_t lane, std::shared_ptr<Connection> connection, const std::string& failure) {
  dialer_.reset();
  if (connection != nullptr) return AddStripe(lane, std::move(connection));
  next_dial_ns_ = env_.host.MonoNs() + kStripeRetryNs;
  env_.log.Warn(std::format("cannot add a connection to node {}: {}", listener_.node_id, failure));
}

void OutboundLanes::Close() {
  closed_ = true;
  if (dialer_ != nullptr) std::exchange(dialer_, nullptr)->Stop();
  for (auto& [outlet, stripes] : lanes_) {
    outlet->Close();
    stripes.Close();
  }
}

}  // namespace chronik_transport_tcp
