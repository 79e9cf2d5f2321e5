// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/bootstrap.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/joined.h"
#include "kernel/base/mutation.h"

namespace chronik::membership {
namespace {

// A sole founder has nobody to ask. Members of an existing cluster dial it within this time.
constexpr std::chrono::seconds kSoleFounderWait{3};

}  // namespace

std::string ListOf(const std::vector<NodeId>& nodes) {
  return nodes.empty() ? "none" : Joined(nodes, ", ", &NodeId::value);
}

Bootstrap::Bootstrap(Options options, Instant now) : options_(std::move(options)), started_(now) {}

void Bootstrap::Step(const Input& input, Instant now, Output& output) {
  if (finished_) return;
  if (const auto* up = std::get_if<PeerUp>(&input)) {
    peers_[up->peer.node].identity = up->peer;
    peers_[up->peer.node].connected = true;
  } else if (const auto* down = std::get_if<PeerDown>(&input)) {
    peers_[down->peer].connected = false;
    peers_[down->peer].agrees = false;
  } else if (const auto* responded = std::get_if<Responded>(&input)) {
    OnResponse(responded->peer, responded->response, now, output);
  } else if (const auto* discovered = std::get_if<FoundersDiscovered>(&input)) {
    options_.founders = discovered->founders;
    for (auto& [id, peer] : peers_) peer.agrees = false;
  } else {
    OnTick(now, output);
  }
  finished_ = output.decided || output.timed_out || output.refused;
}

void Bootstrap::OnTick(Instant now, Output& output) {
  if (options_.standalone || now - started_ >= std::min<Duration>(kSoleFounderWait, options_.timeout))
    MaybeFound(now, output);
  if (output.decided) return;
  output.timed_out = now - started_ >= options_.timeout;
  if (output.timed_out || SeesTwoClusters(output)) return;
  for (auto& [id, peer] : peers_) {
    if (peer.connected && !std::exchange(peer.asked, true)) output.ask.push_back(id);
  }
}

// Both would register this node, and both would then send it their logs.
bool Bootstrap::SeesTwoClusters(Output& output) {
  const PeerIdentity* first = nullptr;
  for (auto& [id, peer] : peers_) {
    if (!peer.connected || peer.identity.cluster_id.empty()) continue;
    if (first == nullptr) first = &peer.identity;
    if (peer.identity.cluster_id == first->cluster_id) continue;
    const std::string why = std::format(
        "it belongs to cluster {}, and node {} to cluster {}; correct the addresses, or stop the nodes of the cluster "
        "that this node must not join",
        peer.identity.cluster_id, first->node.value, first->cluster_id);
    if (std::exchange(peer.objection, why) != why) output.warnings.push_back(std::format("node {}: {}", id.value, why));
    return true;
  }
  return false;
}

void Bootstrap::OnResponse(NodeId id, const Result<model::JoinResponse>& response, Instant now, Output& output) {
  Peer& peer = peers_[id];
  peer.asked = false;
  peer.agrees = false;
  if (!response.ok()) {
    const Error& error = response.error();
    // Only an operator can end this objection; the others pass by themselves.
    if (std::exchange(peer.objection, error.message) != error.message && error.code == ErrorCode::kUnsupportedVersion)
      output.warnings.push_back(std::format("node {}: {}", id.value, error.message));
    if (error.code == ErrorCode::kConfig) output.refused = error;
    return;
  }
  if (response->standing == model::JoinResponse::Standing::kMember) {
    if (response->generation == 0) return;
    output.decided = NewLife(response->generation);
    output.decided->cluster_id = response->cluster_id.empty() ? peer.identity.cluster_id : response->cluster_id;
    return;
  }
  const std::vector<NodeId>& founders = options_.founders;
  if (response->founders != founders && std::binary_search(founders.begin(), founders.end(), id)) {
    const std::string theirs = response->founders.empty()
                                   ? "it does not know yet who founds the cluster"
                                   : "it would found a cluster of nodes " + ListOf(response->founders);
    const std::string why =
        std::format("{}, this node one of nodes {}; make cluster.peers, or what discovery names, the same", theirs,
                    ListOf(founders));
    if (std::exchange(peer.objection, why) != why) output.warnings.push_back(std::format("node {}: {}", id.value, why));
    return;
  }
  peer.objection.clear();
  peer.agrees = peer.connected;
  MaybeFound(now, output);
}

// A connected peer that has not agreed may know of a cluster. An outstanding request may register this node with
// another generation than a founder's.
void Bootstrap::MaybeFound(Instant now, Output& output) {
  const std::vector<NodeId>& founders = options_.founders;
  model::Life life = NewLife(0);
  life.founders = founders;
  for (const auto& [id, peer] : peers_) {
    if (peer.asked || (peer.connected && !peer.agrees) || !peer.identity.cluster_id.empty()) return;
    if (peer.agrees && std::binary_search(founders.begin(), founders.end(), id))
      life.cofounders[id] = peer.identity.incarnation;
  }
  const size_t agreeing = life.cofounders.size() + 1;
  if (founders.empty() || agreeing <= founders.size() / 2) return;
  if (!grace_end_ && now + options_.grace <= started_ + options_.timeout) grace_end_ = now + options_.grace;
  const bool grace_is_over = (grace_end_ && now >= *grace_end_) || CHRONIK_MUTANT(majority_founds_at_once);
  if (agreeing < founders.size() && !grace_is_over) return;
  output.campaign = life.cofounders.empty() || options_.self < life.cofounders.begin()->first;
  output.decided = std::move(life);
}

model::Life Bootstrap::NewLife(uint32_t generation) const {
  model::Life life;
  life.incarnation = options_.incarnation;
  life.generation = generation;
  return life;
}

std::string Bootstrap::Objections() const {
  std::string out;
  for (const auto& [id, peer] : peers_) {
    if (!peer.objection.empty()) out += std::format("; node {}: {}", id.value, peer.objection);
  }
  return out;
}

}  // namespace chronik::membership
