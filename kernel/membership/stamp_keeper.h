// SPDX-License-Identifier: Apache-2.0
// Finds out whether this node runs on an old copy of its data directory, and testifies for the other nodes.
//
// A node stores a new stamp at each start, and once a second while it writes. Only then does it tell its peers, which
// store it too. A peer that knows a stamp which the directory's history lacks therefore proves that the directory went
// back in time, and no crash can make an honest node look so. A starting node is admitted to Raft once a majority of
// the metadata's voters, itself included, has no such proof.
//
// A copy goes unnoticed if no reachable peer has stored a stamp that is newer than the copy. raft/floor.h covers that.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/model/stamps.h"

namespace chronik::membership {

// Whether `stamp` can be one of the history's. Stamps from before its oldest run cannot be checked, and pass.
bool Contains(const model::StampHistory& history, const model::Stamp& stamp);

class StampKeeper {
 public:
  // This node, at the time of a call.
  struct Situation {
    Instant now;
    model::MetadataQuorum quorum;
  };
  struct Output {
    std::vector<NodeId> tell;  // send notice() to each
    bool store = false;        // store stamps() durably, then call OnStored
  };

  static constexpr std::chrono::seconds kStampInterval{1};
  static constexpr size_t kRunsKept = 16;

  // `run` is random.
  StampKeeper(NodeId self, uint64_t incarnation, uint64_t run, model::Stamps stored);

  bool admitted() const { return admitted_ && !exposed(); }
  bool exposed() const { return stamps_.exposed_by != NodeId(0); }
  const model::Stamps& stamps() const { return stamps_; }
  model::StampNotice notice() const { return {run_, incarnation_, durable_}; }

  void OnPeerUp(NodeId peer, const Situation& situation, Output& output);
  void OnPeerDown(NodeId peer) { connected_.erase(peer); }
  // Once admitted, every kStampInterval; more often before. `wrote`: the node has appended since the last tick.
  void Tick(bool wrote, const Situation& situation, Output& output);
  void OnTestimony(NodeId from, const model::Testimony& testimony, const Situation& situation, Output& output);
  // A failover has given this data directory up. It is then refused like an old copy.
  void OnGivenUp(NodeId from, Output& output);
  void OnStored(bool stored, Output& output);

  // The witness's side. Only the stamps of registered brokers are kept.
  model::Testimony Testify(NodeId from, const model::StampNotice& notice, bool registered, const Situation& situation,
                           Output& output);

 private:
  struct Peer {
    std::optional<uint64_t> confirmed_count;  // of the last notice that it answered on this connection
  };

  bool HasMet(const model::MetadataQuorum& quorum) const;
  void MaybeAdmit(const Situation& situation, Output& output);
  void Raise(Output& output);
  void Store(Output& output);
  void TellUnconfirmed(Output& output) const;

  const NodeId self_;
  const uint64_t incarnation_;
  const uint64_t run_;
  model::Stamps stamps_;
  // The history that this process has synced. The one that it read may be only in the page cache, and is never told.
  model::StampHistory durable_;
  std::optional<model::StampHistory> storing_;
  bool unsaved_ = false;
  bool store_again_ = false;
  bool admitted_ = false;
  std::optional<Instant> quorum_since_;
  std::map<NodeId, Peer> connected_;
  std::map<NodeId, model::MetadataQuorum> witnesses_;  // that have testified to this process
};

}  // namespace chronik::membership
