// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/address_book.h"

#include <algorithm>
#include <utility>

namespace chronik::membership {

AddressBook::AddressBook(NodeId self, const Addresses& configured) : self_(self) {
  for (const auto& [node, address] : configured) {
    Entry& entry = nodes_[node];
    entry.known = {address};
    entry.dialled = address;
    entry.configured = true;
  }
}

void AddressBook::Dial(NodeId node, Entry& entry, const std::string& address) {
  if (std::exchange(entry.dialled, address) != address) changes_[node] = address;
}

void AddressBook::Learn(NodeId node, const std::string& address) {
  if (node == self_ || address.empty()) return;
  Entry& entry = nodes_[node];
  std::erase(entry.known, address);
  entry.known.insert(entry.known.begin(), address);
  if (entry.known.size() > kAddressesPerNodeMax) entry.known.pop_back();
  if (entry.dialled.empty()) return Dial(node, entry, address);
  entry.unsettled = true;
}

void AddressBook::LearnAsLast(NodeId node, const std::string& address) {
  if (node == self_ || address.empty()) return;
  Entry& entry = nodes_[node];
  if (entry.dialled.empty()) return Learn(node, address);
  if (entry.known.size() < kAddressesPerNodeMax && std::ranges::count(entry.known, address) == 0)
    entry.known.push_back(address);
}

void AddressBook::OnDiscovered(const Addresses& nodes, bool complete, Instant now) {
  for (const auto& [node, address] : nodes) {
    if (node != self_ && std::exchange(nodes_[node].discovered, address) != address) Learn(node, address);
  }
  for (auto& [node, entry] : nodes_) {
    if (!complete || entry.discovered.empty() || nodes.contains(node)) continue;
    entry.discovered.clear();
    entry.expires = now;
  }
}

void AddressBook::OnFallback(const Addresses& nodes) {
  for (const auto& [node, address] : nodes) {
    if (node == self_) continue;
    if (nodes_[node].dialled.empty()) Learn(node, address);
    nodes_[node].configured = true;
  }
}

void AddressBook::SetConnected(NodeId node, bool connected) {
  if (!connected && !nodes_.contains(node)) return;
  Entry& entry = nodes_[node];
  const bool lost = std::exchange(entry.connected, connected) && !connected;
  if (lost && !entry.known.empty()) Dial(node, entry, entry.known.front());
}

bool AddressBook::unsettled() const {
  return std::any_of(nodes_.begin(), nodes_.end(), [](const auto& node) { return node.second.unsettled; });
}

void AddressBook::Settle() {
  for (auto& [node, entry] : nodes_) {
    if (std::exchange(entry.unsettled, false) && !entry.connected) Dial(node, entry, entry.known.front());
  }
}

void AddressBook::Rotate() {
  for (auto& [node, entry] : nodes_) {
    if (entry.connected || entry.known.empty()) continue;
    auto next = std::find(entry.known.begin(), entry.known.end(), entry.dialled);
    if (next != entry.known.end()) ++next;
    Dial(node, entry, next != entry.known.end() ? *next : entry.known.front());
  }
}

std::vector<NodeId> AddressBook::Expire(Instant now, const std::function<bool(NodeId)>& is_member) {
  std::vector<NodeId> expired;
  for (const auto& [node, entry] : nodes_) {
    const bool wanted = entry.connected || entry.configured || !entry.discovered.empty();
    if (entry.expires && now >= *entry.expires && !wanted && !is_member(node)) expired.push_back(node);
  }
  for (const NodeId node : expired) {
    nodes_.erase(node);
    changes_.erase(node);
  }
  return expired;
}

AddressBook::Addresses AddressBook::TakeChanges() { return std::exchange(changes_, {}); }

std::string AddressBook::dialled(NodeId node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? "" : found->second.dialled;
}

}  // namespace chronik::membership
