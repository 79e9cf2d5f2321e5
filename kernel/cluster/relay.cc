// SPDX-License-Identifier: Apache-2.0
#include "kernel/cluster/relay.h"

#include <chrono>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/base/wire.h"

namespace chronik::cluster {
namespace {

constexpr std::chrono::milliseconds kProbeInterval{500};

}  // namespace

Relay::Relay(NodeId self, Executor& home, Network& network, LinkEvents& events)
    : self_(self),
      run_(static_cast<uint64_t>(home.WallNow().time_since_epoch().count())),
      network_(network),
      events_(events),
      timer_(home) {}

template <class Change>
auto Relay::Update(Change change) {
  const std::lock_guard lock(mutex_);
  auto result = change(routes_);
  has_routes_.store(!routes_.empty());
  return result;
}

std::optional<NodeId> Relay::Via(NodeId peer) const {
  if (!has_routes_.load()) return std::nullopt;
  const std::lock_guard lock(mutex_);
  return routes_.Via(peer);
}

WireWriter Relay::Header(Type type, NodeId target) const {
  WireWriter out;
  out.Put(kFrameVersion);
  out.Put(static_cast<uint8_t>(FrameKind::kRelayed));
  out.Put(static_cast<uint8_t>(type));
  out.Put(self_);
  out.Put(target);
  return out;
}

ByteChain Relay::Wrap(NodeId target, const ByteChain& frame) const {
  ByteChain wrapped;
  wrapped.Append(Bytes::Copy(Header(Type::kFrame, target).bytes()));
  for (const Bytes& part : frame.parts()) wrapped.Append(part);
  return wrapped;
}

// A change of path may lose or reorder frames, so the layers above see it as the end of one connection and the
// beginning of another.
void Relay::OnDirect(NodeId peer, bool up, bool process_gone, const std::string& why) {
  if (up) {
    direct_.insert(peer);
    if (Update([peer](Routes& routes) { return routes.Remove(peer); })) ReportLost({peer}, "its own link is back");
    events_.OnPeer(peer, true, process_gone, why);
    return Wake();
  }
  if (Via(peer)) return;
  events_.OnPeer(peer, false, process_gone, why);
  if (direct_.erase(peer) == 0) return Wake();
  ReportLost(Update([peer](Routes& routes) { return routes.OnRelayLost(peer); }), "the node that relayed is gone");
  timer_.Start(Duration(0), [this] { Tick(); });
}

void Relay::ReportLost(const std::vector<NodeId>& peers, const std::string& why) {
  for (const NodeId peer : peers) events_.OnPeer(peer, false, false, why);
}

void Relay::Wake() {
  if (!timer_.pending()) timer_.Start(kProbeInterval, [this] { Tick(); });
}

void Relay::Tick() {
  ReportLost(Update([](Routes& routes) { return routes.Age(); }), "it does not answer through another node either");
  std::vector<NodeId> targets;
  std::vector<NodeId> relays;
  for (const NodeId member : network_.Members()) {
    if (!direct_.contains(member)) {
      targets.push_back(member);
    } else if (network_.Relays(member) && !CHRONIK_MUTANT(broken_link_is_not_relayed)) {
      relays.push_back(member);
    }
  }
  const std::vector<Routes::Probe> probes = Update([&](Routes& routes) { return routes.Probes(targets, relays); });
  for (const Routes::Probe& probe : probes) Greet(Type::kProbe, probe.target, probe.via);
  if (!probes.empty() || has_routes_.load()) Wake();
}

void Relay::Greet(Type type, NodeId target, NodeId via) {
  WireWriter out = Header(type, target);
  out.Put(run_);
  out.PutRaw(EncodeHello(network_.OwnHello()));
  ByteChain frame;
  frame.Append(Bytes::Copy(out.bytes()));
  static_cast<void>(network_.SendDirectly(via, Lane::kControl, frame));
}

Status Relay::OnFrame(NodeId from, Lane lane, const Bytes& frame) {
  WireReader in(frame);
  in.Take<uint16_t>();
  const auto type = static_cast<Type>(in.Take<uint8_t>());
  const auto source = in.TakeId<NodeId>();
  const auto target = in.TakeId<NodeId>();
  if (!in.ok() || type < Type::kProbe || type > Type::kFrame || source == self_ ||
      (source == from) == (target == self_))
    return Error{ErrorCode::kCorrupt, "a relayed frame is cut short or malformed"};
  if (!network_.Relays(from)) return {};
  if (target != self_) {
    ByteChain forwarded;
    forwarded.Append(frame);
    if (direct_.contains(target) && network_.Relays(target))
      static_cast<void>(network_.SendDirectly(target, lane, forwarded));
    return {};
  }
  if (type != Type::kFrame) return OnGreeting(type, source, from, in);
  const Bytes inner = frame.Slice(frame.size() - in.left(), in.left());
  if (KindOf(inner) == FrameKind::kRelayed) return Error{ErrorCode::kCorrupt, "a relayed frame holds another one"};
  if (direct_.contains(source) || Via(source)) network_.Deliver(source, lane, inner);
  return {};
}

Status Relay::OnGreeting(Type type, NodeId source, NodeId via, WireReader in) {
  const auto run = in.Take<uint64_t>();
  const Result<Hello> hello = DecodeHello(in.TakeRaw(in.left()));
  if (!hello.ok()) return hello.error();
  if (!direct_.contains(via) || !network_.AdmitMember(source, *hello)) return {};
  if (type == Type::kProbe) Greet(Type::kReply, source, via);
  // The link may be broken in one direction only.
  if (direct_.contains(source)) return {};
  const Routes::Change change = Update([&](Routes& routes) { return routes.OnGreeting(source, via, run); });
  if (change == Routes::Change::kNone) return {};
  if (change == Routes::Change::kRestarted) ReportLost({source}, "it has restarted");
  CHRONIK_LOG(kWarn) << "node " << source << " runs, but the link to it is broken; node " << via << " relays";
  events_.OnHello(source, *hello);
  events_.OnPeer(source, true, false, "");
  Wake();
  return {};
}

}  // namespace chronik::cluster
