// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/stamp_exchange.h"

#include <format>
#include <functional>
#include <string>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/cluster/rpc.h"
#include "kernel/metadata/datacenters.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kAdmissionRetryInterval{100};

}  // namespace

Error WhyRefused(const model::Stamps& stamps) {
  if (stamps.given_up) return metadata::GivenUp();
  return {ErrorCode::kConfig, std::format("the data directory is an old copy: node {} has seen a later state of it, so "
                                          "it may lack records that it has acknowledged. Nothing was deleted. To set "
                                          "the data aside and join as a new generation, run: chronikctl cluster rejoin",
                                          stamps.exposed_by.value)};
}

StampExchange::StampExchange(Context& context, NodeIdentity& identity, const MetadataClient& metadata,
                             ClusterGuard& guard)
    : context_(context),
      identity_(identity),
      metadata_(metadata),
      guard_(guard),
      keeper_(context.self(), identity.life().incarnation, context.environment.random_seed(kMetaGroup),
              identity.life().stamps),
      timer_(context.executor) {
  cluster::Subscribe<model::StampNotice>(context.calls, cluster::Topic::kStamp,
                                         std::bind_front(&StampExchange::OnNotice, this));
  cluster::Subscribe<model::Testimony>(context.calls, cluster::Topic::kTestimony,
                                       [this](NodeId from, const model::Testimony& testimony) {
                                         Keeper::Output output;
                                         keeper_.OnTestimony(from, testimony, Situation(), output);
                                         CarryOut(output);
                                       });
  cluster::Subscribe<cluster::GivenUpNotice>(context.calls, cluster::Topic::kGivenUp,
                                             [this](NodeId from, const cluster::GivenUpNotice& notice) {
                                               if (notice.incarnation != identity_.life().incarnation) return;
                                               Keeper::Output output;
                                               keeper_.OnGivenUp(from, output);
                                               CarryOut(output);
                                             });
}

void StampExchange::Start() {
  if (context_.settings.clustered()) Tick();
}

void StampExchange::Stop() {
  ended_ = true;
  timer_.Cancel();
}

void StampExchange::WhenAdmitted(Task task) {
  if (!context_.settings.clustered() || keeper_.admitted()) return task();
  on_admitted_ = std::move(task);
}

StampExchange::Keeper::Situation StampExchange::Situation() const {
  Keeper::Situation situation{context_.executor.Now(), {{}, metadata_.leads()}};
  if (const raft::RaftGroup* const raft = metadata_.raft()) {
    for (const ReplicaId voter : raft->configuration().voters) situation.quorum.voters.push_back(voter.node());
  }
  return situation;
}

// Such a peer is no witness either: its view of the metadata's voters is outdated.
bool StampExchange::TellIfGivenUp(NodeId peer) {
  const metadata::Broker* const broker = metadata_.image()->FindBroker(peer);
  if (broker == nullptr || !broker->given_up || guard_.IdentityOf(peer).incarnation != broker->incarnation)
    return false;
  context_.calls.Notify(peer, cluster::Topic::kGivenUp, cluster::Encode(cluster::GivenUpNotice{broker->incarnation}));
  return true;
}

void StampExchange::OnPeer(NodeId peer, bool up) {
  if (!up || TellIfGivenUp(peer)) return keeper_.OnPeerDown(peer);
  Keeper::Output output;
  keeper_.OnPeerUp(peer, Situation(), output);
  CarryOut(output);
}

void StampExchange::Tick() {
  for (const NodeId peer : context_.state().connected) TellIfGivenUp(peer);
  const uint64_t appends = context_.stores.appends();
  Keeper::Output output;
  keeper_.Tick(std::exchange(appends_, appends) != appends, Situation(), output);
  timer_.Start(keeper_.admitted() ? Duration(Keeper::kStampInterval) : kAdmissionRetryInterval, [this] { Tick(); });
  CarryOut(output);
}

void StampExchange::OnNotice(NodeId from, const model::StampNotice& notice) {
  if (ended_ || TellIfGivenUp(from)) return;
  Keeper::Output output;
  const bool registered = metadata_.image()->FindBroker(from) != nullptr;
  const model::Testimony testimony = keeper_.Testify(from, notice, registered, Situation(), output);
  context_.calls.Notify(from, cluster::Topic::kTestimony, cluster::Encode(testimony));
  CarryOut(output);
}

void StampExchange::CarryOut(const Keeper::Output& output) {
  if (ended_) return;
  if (output.store) Store();
  if (keeper_.exposed()) {
    Stop();
    return context_.environment.on_fatal(WhyRefused(keeper_.stamps()));
  }
  for (const NodeId peer : output.tell)
    context_.calls.Notify(peer, cluster::Topic::kStamp, cluster::Encode(keeper_.notice()));
  if (!keeper_.admitted()) return;
  guard_.Open();
  if (on_admitted_) std::exchange(on_admitted_, nullptr)();
}

// A node with a full disk must still serve, so a failure only widens the gap in which a copy goes unnoticed.
void StampExchange::Store() {
  model::Life life = identity_.life();
  life.stamps = keeper_.stamps();
  identity_.Update(std::move(life), [this](const Status& stored) {
    if (!std::exchange(failing_, !stored.ok()) && failing_)
      CHRONIK_LOG(kWarn) << "an old copy of a data directory may go unnoticed: " << stored.error();
    Keeper::Output output;
    keeper_.OnStored(stored.ok(), output);
    CarryOut(output);
  });
}

}  // namespace chronik::controller
