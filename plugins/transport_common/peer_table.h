// SPDX-License-Identifier: Apache-2.0
// A transport's peers by node id. [any]
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <utility>
#include <vector>

namespace chronik_transport_common {

template <class Peer>
class PeerTable {
 public:
  std::shared_ptr<Peer> Find(uint64_t id) const {
    const std::shared_lock lock(mutex_);
    const auto found = peers_.find(id);
    return found == peers_.end() ? nullptr : found->second;
  }
  std::shared_ptr<Peer> FindOrAdd(auto& env, uint64_t id) {
    const std::unique_lock lock(mutex_);
    std::shared_ptr<Peer>& peer = peers_[id];
    if (peer == nullptr) peer = std::make_shared<Peer>(env, id);
    return peer;
  }
  std::shared_ptr<Peer> Take(uint64_t id) {
    const std::unique_lock lock(mutex_);
    auto node = peers_.extract(id);
    return node.empty() ? nullptr : std::move(node.mapped());
  }
  std::vector<std::shared_ptr<Peer>> All() const {
    const std::shared_lock lock(mutex_);
    std::vector<std::shared_ptr<Peer>> all;
    for (const auto& [id, peer] : peers_) all.push_back(peer);
    return all;
  }
  std::map<uint64_t, std::shared_ptr<Peer>> TakeAll() {
    const std::unique_lock lock(mutex_);
    return std::exchange(peers_, {});
  }

 private:
  mutable std::shared_mutex mutex_;
  std::map<uint64_t, std::shared_ptr<Peer>> peers_;
};

}  // namespace chronik_transport_common
