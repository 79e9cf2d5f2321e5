// SPDX-License-Identifier: Apache-2.0
// Watches the lease on the archive, renews it, and tells the node's archivers what
// they may do. Drives archive::LeaseWatch.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/archive/access.h"
#include "kernel/archive/lease_watch.h"
#include "kernel/archive/sink/sink_client.h"
#include "kernel/base/timer.h"
#include "kernel/controller/archive/lease_markers.h"
#include "kernel/controller/archive/moved_sink_check.h"
#include "kernel/controller/membership/metadata_client.h"
#include "kernel/controller/membership/node_identity.h"
#include "kernel/controller/peers/status_exchange.h"

namespace chronik::controller {

class LeaseKeeper final : public Cancellable {
 public:
  // The node must have a sink. `on_access` first runs in the first Wake.
  LeaseKeeper(Context& context, NodeIdentity& identity, MetadataClient& metadata, const StatusExchange& statuses,
              Callback<const archive::Access&> on_access);

  // The image may have changed. The node must be serving.
  void Wake();
  // Takes the lease from the branch that holds it, and has all groups set that branch's chunks aside.
  // kOverloaded while that branch may still renew it.
  void TakeOver(Callback<Status> done);
  void Stop();

 private:
  archive::LeaseMark Own() const;
  bool HasRoom() const;
  bool ShouldRenew(archive::LeaseMark found) const;
  void Check();
  void ReadMarkers(Callback<Result<archive::LeaseMark>> done);
  uint64_t ExpectedEpoch() const;
  void RememberMarker(uint64_t epoch);
  void MarkAndRenew(archive::LeaseMark found, metadata::TermFloor floor, Callback<Status> done);
  void Renew(archive::LeaseMark found, metadata::TermFloor floor, Callback<Status> done);
  void EndCheck(const Status& status);
  void Report(const Status& status, bool lost);

  Context& context_;
  NodeIdentity& identity_;
  MetadataClient& metadata_;
  const StatusExchange& statuses_;
  Callback<const archive::Access&> on_access_;
  const std::shared_ptr<sink::SinkClient> client_;
  LeaseMarkers markers_{*client_, context_.settings.archive.lease_page_markers};
  const std::shared_ptr<MovedSinkCheck> moved_sink_ = std::make_shared<MovedSinkCheck>(context_, *client_);
  archive::LeaseWatch watch_;
  std::optional<archive::Access> access_;
  Timer timer_;
  Timer stall_timer_;
};

}  // namespace chronik::controller
