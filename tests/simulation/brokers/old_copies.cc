// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/old_copies.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kernel/base/invariant.h"
#include "kernel/membership/stamp_keeper.h"
#include "tests/simulation/brokers/identity.h"

namespace chronik::sim::brokers {

// The worst case has a third node miss what the restored one acknowledged after the copy.
bool OldCopies::Copy() {
  const size_t slot = s_.random().Below(c_.size());
  const metadata::ImagePtr image = c_.NewestImage();
  if (busy() || whole_at_ != c_.wipes() || c_.serving(slot) == nullptr || image->broker_count() != c_.size() ||
      std::ranges::any_of(image->Brokers(), &metadata::Broker::leaving))
    return false;
  // After a cancelled decommission in a home of two nodes, the other one is the only voter until the replicas are back.
  if (image->stretched() && !c_.Settled()) return false;
  slot_ = slot;
  copy_ = c_.disk(slot).inner().Copy();
  life_ = *ReadOrMakeLife(*copy_->Mount(), 0);
  // chronikd sees this in the ids of its files, which a simulated disk does not have.
  life_.copied = s_.random().OneIn(2);
  if (life_.copied) CHRONIK_CHECK(WriteLife(*copy_->Mount(), life_).ok()) << "the copy cannot be marked";
  const Duration age = s_.random().Between(std::chrono::milliseconds(50), std::chrono::seconds(2));
  due_ = s_.Now() + age;
  if (s_.random().Percent(70))
    c_.Kill((slot + 1) % c_.size(), Cluster::Loss::kProcess, age + std::chrono::milliseconds(100));
  return true;
}

size_t OldCopies::WitnessesAgainst(size_t slot, const model::Life& life) const {
  size_t witnesses = 0;
  for (size_t other = 0; other < c_.size(); ++other) {
    const auto& witnessed = c_.life(other).stamps.witnessed;
    const auto seen = witnessed.find(NodeId(slot + 1));
    if (seen != witnessed.end() && seen->second.incarnation == life.incarnation &&
        !membership::Contains(life.stamps.own, seen->second.stamp))
      ++witnesses;
  }
  return witnesses;
}

void OldCopies::Restore(size_t slot) {
  c_.Restore(slot, std::exchange(copy_, nullptr));
  if (s_.random().Percent(70)) {
    c_.Kill((slot + 2) % c_.size(), Cluster::Loss::kProcess,
            s_.random().Between(std::chrono::milliseconds(500), std::chrono::seconds(3)));
  }
}

void OldCopies::Operate() {
  if (!slot_) {
    if (whole_at_ != c_.wipes() && c_.Settled()) whole_at_ = c_.wipes();
    return;
  }
  const size_t slot = *slot_;
  if (copy_ && whole_at_ != c_.wipes()) return Stop();
  if (copy_) {
    if (s_.Now() >= due_ && (!NeedsWitnesses() || WitnessesAgainst(slot, life_) == c_.size() - 1)) Restore(slot);
    return;
  }
  if (NeedsWitnesses() && c_.serving(slot) != nullptr && c_.life(slot).incarnation == life_.incarnation)
    c_.Violate("old copy: broker " + std::to_string(slot + 1) + " serves although every other node knows better");
  if (c_.Settled() && !c_.life(slot).copied && WitnessesAgainst(slot, c_.life(slot)) == 0) slot_.reset();
}

void OldCopies::Stop() {
  if (std::exchange(copy_, nullptr)) slot_.reset();
}

void OldCopies::OnExposed(size_t slot) {
  if (!restored() || slot_ != slot || c_.life(slot).incarnation != life_.incarnation)
    return c_.Violate("old copy: broker " + std::to_string(slot + 1) + " is accused, and was not restored");
  c_.Wipe(slot);
}

}  // namespace chronik::sim::brokers
