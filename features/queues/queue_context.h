// SPDX-License-Identifier: Apache-2.0
// The references that the parts of one queue share. The partition's shard only.
#pragma once

#include <functional>
#include <string>

#include "features/queues/holdings.h"
#include "features/queues/pure/share_config.h"
#include "kernel/base/shared_budget.h"
#include "kernel/partition/shard_state.h"

namespace chronik::queues {

class DeadLetterChannel;
class QueueFindings;

struct QueueContext {
  metadata::ShareSettings CurrentSettings() const { return metadata::ShareSettingsOf(*image, static_configs, group); }

  partition::ShardState& shard;
  partition::Partition& partition;            // valid until the queue closes
  const metadata::ImagePtr& image;            // follows the shard's metadata
  const metadata::ConfigMap& static_configs;  // of the broker
  DeadLetterChannel& letters;
  SharedBudget& memory;  // of all queues on the node
  Holdings& holdings;
  QueueFindings& stalls;
  std::string group;
  std::function<void()> on_closed;
  metadata::ShareSettings settings = {};
};

}  // namespace chronik::queues
