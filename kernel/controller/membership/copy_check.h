// SPDX-License-Identifier: Apache-2.0
// A node that starts from copied files may have forgotten votes and acknowledgements, and the peers that could expose
// it may be down. Its replicas therefore wait for their floors (FloorExchange), at every start until all have reached
// them. This class ends that state.
#pragma once

#include "kernel/base/timer.h"
#include "kernel/controller/membership/metadata_client.h"

namespace chronik::controller {

// Whether the replicas of a node that starts with `life` have to hear from all other replicas first.
bool IsUncheckedCopy(const model::Life& life);

class CopyCheck {
 public:
  CopyCheck(Context& context, NodeIdentity& identity, const MetadataClient& metadata)
      : context_(context), identity_(identity), metadata_(metadata), timer_(context.executor) {}

  // After the replicas of the first image have been held.
  void Start();
  void Stop() { timer_.Cancel(); }

 private:
  void AskShards();
  void Finish();

  Context& context_;
  NodeIdentity& identity_;
  const MetadataClient& metadata_;
  Timer timer_;
};

}  // namespace chronik::controller
