// SPDX-License-Identifier: Apache-2.0
// Removes the hashes of a deleted or replaced password from this node's metadata log and checkpoint. It truncates the
// log behind the change, which also writes a new checkpoint; the log store then erases the old bytes.
//
// Shard 0 only.
#pragma once

#include <chrono>
#include <vector>

#include "kernel/base/timer.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/image.h"
#include "kernel/replica/replica.h"

namespace chronik::controller {

class SecretEraser {
 public:
  // Followers get the change meanwhile, and so need no snapshot. A burst of changes costs one checkpoint.
  static constexpr std::chrono::seconds kDelay{10};

  // `image` is the one that `replica` has applied last. Both outlive this object.
  SecretEraser(Executor& executor, replica::Replica& replica, const metadata::ImagePtr& image)
      : replica_(replica), image_(image), search_timer_(executor), cut_timer_(executor) {}

  // Searches the log, as the last run may have stopped between a checkpoint and the truncation.
  void Start();
  void Stop();
  // Call it for every command, once `image` has its effect, if any.
  void OnApplied(LogIndex index, const metadata::Command& command, const metadata::MetadataImage& before);

 private:
  void Search(LogIndex next);
  void OnFound(const std::vector<log::Entry>& entries);
  void CutLater(LogIndex before);
  void Cut(LogIndex before);

  replica::Replica& replica_;
  const metadata::ImagePtr& image_;
  LogIndex search_end_;  // the last entry of the checkpoint at the start; later ones pass OnApplied
  LogIndex cut_before_;
  Timer search_timer_;
  Timer cut_timer_;
};

}  // namespace chronik::controller
