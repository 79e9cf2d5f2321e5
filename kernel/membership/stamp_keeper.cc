// SPDX-License-Identifier: Apache-2.0
#include "kernel/membership/stamp_keeper.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kernel/base/mutation.h"

namespace chronik::membership {
namespace {

// How long admission waits for connected peers beyond the majority. One of them may be the only one that knows.
constexpr std::chrono::seconds kLateWitnessWait{1};

}  // namespace

bool Contains(const model::StampHistory& history, const model::Stamp& stamp) {
  if (stamp.count > history.count) return false;
  const auto later = std::ranges::upper_bound(history.runs, stamp.count, {}, &model::Stamp::count);
  return later == history.runs.begin() || std::prev(later)->run == stamp.run;
}

StampKeeper::StampKeeper(NodeId self, uint64_t incarnation, uint64_t run, model::Stamps stored)
    : self_(self), incarnation_(incarnation), run_(run), stamps_(std::move(stored)) {}

void StampKeeper::OnPeerUp(NodeId peer, const Situation& situation, Output& output) {
  connected_[peer] = {};
  output.tell.push_back(peer);
  MaybeAdmit(situation, output);
}

void StampKeeper::Tick(bool wrote, const Situation& situation, Output& output) {
  if (exposed()) return;
  const bool due = stamps_.own.newest().run != run_ || (wrote && !connected_.empty());
  if (admitted_ && due && !storing_) Raise(output);
  MaybeAdmit(situation, output);
  if (unsaved_ && !storing_) Store(output);
  TellUnconfirmed(output);
}

// Before admission all peers are asked again and again, because they may learn of the voters later.
void StampKeeper::TellUnconfirmed(Output& output) const {
  for (const auto& [id, peer] : connected_) {
    if (!admitted_ || peer.confirmed_count != durable_.count) output.tell.push_back(id);
  }
}

void StampKeeper::OnGivenUp(NodeId from, Output& output) {
  stamps_.exposed_by = from;
  stamps_.given_up = true;
  output.store = true;
}

void StampKeeper::OnTestimony(NodeId from, const model::Testimony& testimony, const Situation& situation,
                              Output& output) {
  if (testimony.run != run_ || exposed()) return;
  if (!Contains(stamps_.own, testimony.known) && !CHRONIK_MUTANT(old_copy_is_admitted)) {
    stamps_.exposed_by = from;
    // Not behind a write in flight: the process is about to end.
    output.store = true;
    return;
  }
  witnesses_[from] = testimony.quorum;
  if (const auto peer = connected_.find(from); peer != connected_.end()) peer->second.confirmed_count = testimony.count;
  MaybeAdmit(situation, output);
}

bool StampKeeper::HasMet(const model::MetadataQuorum& quorum) const {
  const auto met = [this](NodeId voter) { return voter == self_ || witnesses_.contains(voter); };
  return static_cast<size_t>(std::ranges::count_if(quorum.voters, met)) * 2 > quorum.voters.size();
}

// The voters may have changed while this node was away, so a witness's view of them counts too.
void StampKeeper::MaybeAdmit(const Situation& situation, Output& output) {
  if (admitted_ || exposed()) return;
  const auto vouches = [this](const auto& witness) { return witness.second.leads || HasMet(witness.second); };
  if (!HasMet(situation.quorum) && !std::ranges::any_of(witnesses_, vouches)) return;
  const Instant since = quorum_since_.value_or(situation.now);
  quorum_since_ = since;
  const auto awaited = [this](const auto& peer) { return !witnesses_.contains(peer.first); };
  if (std::ranges::any_of(connected_, awaited) && situation.now - since < kLateWitnessWait) return;
  admitted_ = true;
  Raise(output);
}

void StampKeeper::Raise(Output& output) {
  model::StampHistory& own = stamps_.own;
  ++own.count;
  if (own.newest().run != run_) own.runs.push_back({run_, own.count});
  if (own.runs.size() > kRunsKept) own.runs.erase(own.runs.begin());
  Store(output);
  if (CHRONIK_MUTANT(stamp_is_told_before_its_disk)) {
    durable_ = own;
    TellUnconfirmed(output);
  }
}

void StampKeeper::Store(Output& output) {
  store_again_ = storing_.has_value();
  unsaved_ = store_again_;
  if (store_again_) return;
  storing_ = stamps_.own;
  output.store = true;
}

void StampKeeper::OnStored(bool stored, Output& output) {
  const model::StampHistory history = std::exchange(storing_, std::nullopt).value_or(durable_);
  if (exposed()) return;
  unsaved_ = unsaved_ || !stored;
  if (stored && history.newest().run == run_ && history != durable_) {
    durable_ = history;
    TellUnconfirmed(output);
  }
  if (store_again_) Store(output);
}

// A stamp that contradicts the known one does not replace it, so the proof outlives a lost response. The first stamp of
// a run is stored at once; later ones wait for the next tick, which bounds the writes.
model::Testimony StampKeeper::Testify(NodeId from, const model::StampNotice& notice, bool registered,
                                      const Situation& situation, Output& output) {
  const auto found = stamps_.witnessed.find(from);
  const bool same = found != stamps_.witnessed.end() && found->second.incarnation == notice.incarnation;
  const model::Stamp known = same ? found->second.stamp : model::Stamp{};
  const model::Stamp told = notice.history.newest();
  if (registered && !exposed() && told.count > known.count && Contains(notice.history, known)) {
    stamps_.witnessed[from] = {notice.incarnation, told};
    unsaved_ = true;
    if (told.run != known.run) Store(output);
  }
  return {notice.run, told.count, known, situation.quorum};
}

}  // namespace chronik::membership
