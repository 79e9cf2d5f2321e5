// SPDX-License-Identifier: Apache-2.0
// Writes the metadata that concerns clients: this node's listeners, and users, ACLs, quotas and group configs.
#pragma once

#include <vector>

#include "kernel/base/timer.h"
#include "kernel/controller/membership/metadata_client.h"

namespace chronik::controller {

class ClientSettings {
 public:
  ClientSettings(Context& context, MetadataClient& metadata)
      : context_(context), metadata_(metadata), timer_(context.executor) {}

  // Registers this node's listeners if the image has others.
  void OnImage(const metadata::MetadataImage& image);
  void Stop() { timer_.Cancel(); }
  // Whether the metadata lacks this node's listeners, and can take them.
  bool NeedsRegistration() const;

  // Applies all of the commands or none, and calls back once this node's image shows them.
  void Change(std::vector<metadata::ClientCommand> commands, Callback<Status> done);

 private:
  void RegisterListeners();

  Context& context_;
  MetadataClient& metadata_;
  bool registering_ = false;
  Timer timer_;
};

}  // namespace chronik::controller
