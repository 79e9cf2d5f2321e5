// SPDX-License-Identifier: Apache-2.0
// Decides how a node with an empty data directory enters its cluster.
//
// The node asks every connected peer. If one belongs to a cluster, that cluster registers the node with a new
// generation, which no earlier quorum includes. If all are empty too and have the same list of founders, the node
// becomes an initial voter with generation 0: at once if every founder agrees. A missing founder may hold a cluster's
// data, so a majority founds without it only after a grace period, which by default outlasts the timeout.
//
// The driver must store the decision durably before the node votes or acknowledges an entry.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/result.h"
#include "kernel/membership/admission.h"
#include "kernel/model/join.h"
#include "kernel/model/life.h"

namespace chronik::membership {

class Bootstrap {
 public:
  struct Options {
    NodeId self;
    uint64_t incarnation = 0;
    std::vector<NodeId> founders;  // ascending; empty until discovery names them
    bool standalone = false;       // the node has no transport, and so no peers
    Duration grace{};
    Duration timeout{};
  };

  struct Tick {};
  // Repeated if the peer tells its cluster id later.
  struct PeerUp {
    PeerIdentity peer;
  };
  struct PeerDown {
    NodeId peer;
  };
  struct Responded {
    NodeId peer;
    Result<model::JoinResponse> response;
  };
  // At most once: peers rely on the list that this node has told them.
  struct FoundersDiscovered {
    std::vector<NodeId> founders;
  };
  using Input = std::variant<Tick, PeerUp, PeerDown, Responded, FoundersDiscovered>;

  struct Output {
    std::vector<NodeId> ask;  // send a JoinRequest to each, and step its outcome as Responded
    std::vector<std::string> warnings;
    std::optional<model::Life> decided;
    bool campaign = false;  // with `decided`: this founder starts the first election
    bool timed_out = false;
    std::optional<Error> refused;  // the cluster will never admit this process
  };

  static constexpr std::chrono::milliseconds kTickInterval{200};

  Bootstrap(Options options, Instant now);

  // Does nothing once the output has been `decided`, `timed_out` or `refused`.
  void Step(const Input& input, Instant now, Output& output);
  // The peers' latest objections, each as "; node N: reason".
  std::string Objections() const;
  // When a majority has agreed: until when the other founders are waited for. Empty if the timeout comes first.
  std::optional<Instant> grace_end() const { return grace_end_; }

 private:
  struct Peer {
    PeerIdentity identity;  // kept while it is away
    bool connected = false;
    bool asked = false;   // a response is outstanding
    bool agrees = false;  // it has no cluster, and no other list of founders
    std::string objection;
  };

  void OnTick(Instant now, Output& output);
  void OnResponse(NodeId id, const Result<model::JoinResponse>& response, Instant now, Output& output);
  bool SeesTwoClusters(Output& output);
  void MaybeFound(Instant now, Output& output);
  model::Life NewLife(uint32_t generation) const;

  Options options_;
  const Instant started_;
  std::map<NodeId, Peer> peers_;
  std::optional<Instant> grace_end_;
  bool finished_ = false;
};

// "1, 2, 3", or "none".
std::string ListOf(const std::vector<NodeId>& nodes);

}  // namespace chronik::membership
