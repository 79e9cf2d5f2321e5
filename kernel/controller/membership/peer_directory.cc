// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/peer_directory.h"

#include <algorithm>

#include "kernel/base/log.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kSettleDelay{200};
constexpr std::chrono::seconds kRotateInterval{2};
constexpr uint64_t kNoDirectory = 0;  // a retired node may return, but with none of its earlier generations

}  // namespace

PeerDirectory::PeerDirectory(Context& context)
    : context_(context),
      addresses_(context.self(), context.settings.peer_addresses),
      settle_timer_(context.executor),
      rotate_timer_(context.executor) {}

void PeerDirectory::Start() {
  if (context_.settings.clustered()) RotateLater();
}

void PeerDirectory::Stop() {
  settle_timer_.Cancel();
  rotate_timer_.Cancel();
}

void PeerDirectory::RotateLater() {
  rotate_timer_.Start(kRotateInterval, [this] {
    addresses_.Rotate();
    Flush();
    RotateLater();
  });
}

void PeerDirectory::OnDiscovered(const cluster::Discovered& found) {
  using Origin = cluster::Discovered::Origin;
  if (found.origin == Origin::kFresh || found.origin == Origin::kCached) {
    addresses_.OnDiscovered(found.nodes, found.origin == Origin::kFresh, context_.executor.Now());
  } else {
    addresses_.OnFallback(found.nodes);
  }
  Flush();
}

// A node that nobody names may be about to join, so it is dialled for as long as it would wait.
void PeerDirectory::OnHello(NodeId peer, const cluster::Hello& hello) {
  incarnations_[peer] = hello.incarnation;
  addresses_.ExpireAfter(peer, context_.executor.Now() + context_.settings.join_timeout);
  addresses_.Learn(peer, hello.rpc_address);
  Flush();
}

void PeerDirectory::OnPeer(NodeId peer, bool up, const std::string& why) {
  const bool was_up = context_.state().connected.contains(peer);
  if (up && !was_up) CHRONIK_LOG(kInfo) << "node " << peer << " is connected";
  if (!up && was_up && context_.serving() && context_.state().image->FindBroker(peer) != nullptr) {
    CHRONIK_LOG(kWarn) << "node " << peer << " is no longer connected: " << why;
  } else if (!up && !context_.serving() && why.contains("refused by the peer")) {
    CHRONIK_LOG(kWarn) << "node " << peer << " cannot be reached: " << why << "; its log says why";
  } else if (!up) {
    CHRONIK_LOG(kInfo) << "node " << peer << (was_up ? " is no longer connected: " : " cannot be reached: ") << why;
  }
  context_.Publish(
      [peer, up](ClusterState& state) { up ? void(state.connected.insert(peer)) : void(state.connected.erase(peer)); });
  addresses_.SetConnected(peer, up);
  Flush();
}

void PeerDirectory::OnStoredImage(const metadata::MetadataImage& image) {
  if (!context_.settings.clustered()) return;
  for (const metadata::Broker& broker : image.Brokers()) {
    if (broker.id == context_.self()) continue;
    addresses_.LearnAsLast(broker.id, broker.rpc_address);
    addresses_.ExpireAfter(broker.id, context_.executor.Now());  // unless it is still a member when the node serves
  }
  Flush();
}

void PeerDirectory::OnImage(const metadata::MetadataImage& before, const metadata::MetadataImage& after) {
  if (!context_.settings.clustered()) return;
  for (const metadata::Broker& broker : after.Brokers()) {
    const metadata::Broker* const known = before.FindBroker(broker.id);
    if (broker.id == context_.self() || (known != nullptr && *known == broker)) continue;
    context_.links.SetPresentLife(broker.id, broker.incarnation, broker.generation);
    addresses_.Learn(broker.id, broker.rpc_address);
  }
  after.ForEachRetired([&](NodeId node, uint32_t generation) {
    if (after.FindBroker(node) != nullptr || before.RetiredGeneration(node) == generation) return;
    context_.links.SetPresentLife(node, kNoDirectory, generation);
    if (node != context_.self() && before.FindBroker(node) != nullptr)
      addresses_.ExpireAfter(node, context_.executor.Now());
  });
  Flush();
}

bool PeerDirectory::HasOtherDirectory(NodeId node, const metadata::MetadataImage& image) const {
  const metadata::Broker* const broker = image.FindBroker(node);
  const auto greeted = incarnations_.find(node);
  return broker != nullptr && greeted != incarnations_.end() && greeted->second != broker->incarnation;
}

// Passes the address book's decisions on to the transport, which takes no calls once the broker has stopped.
void PeerDirectory::Flush() {
  if (context_.stopping()) return;
  cluster::Links& links = context_.links;
  Executor& control = *context_.environment.control;
  // Until the node serves, it does not know who is a member.
  const auto is_member = [this](NodeId node) {
    return !context_.serving() || context_.state().image->FindBroker(node) != nullptr;
  };
  for (const NodeId node : addresses_.Expire(context_.executor.Now(), is_member)) {
    CHRONIK_LOG(kInfo) << "node " << node << " is not named any more, and is not looked for";
    incarnations_.erase(node);
    control.Post([&links, node] { links.RemovePeer(node); });
  }
  for (const auto& change : addresses_.TakeChanges()) {
    control.Post([&links, change] {
      if (const Status set = links.SetPeer(change.first, change.second); !set.ok()) CHRONIK_LOG(kWarn) << set.error();
    });
  }
  if (!addresses_.unsettled() || settle_timer_.pending()) return;
  settle_timer_.Start(kSettleDelay, [this] {
    addresses_.Settle();
    Flush();
  });
}

}  // namespace chronik::controller
