// SPDX-License-Identifier: Apache-2.0
// Gives a broker's group coordinators the type of streams groups, and keeps the node's defaults for them.
#pragma once

#include <string_view>

#include "features/streams/pure/group_config.h"
#include "kernel/broker/broker_node.h"
#include "kernel/broker/service.h"

namespace chronik::streams {

class StreamsService final : public broker::Service {
 public:
  StreamsService(broker::BrokerNode& node, const Options& options);

  std::string_view name() const override { return "streams"; }

  // These two are constant, so any thread may read them.
  const Options& options() const { return options_; }
  const GroupConfigKeys& config_keys() const { return config_keys_; }

 private:
  const Options options_;
  const GroupConfigKeys config_keys_;
};

}  // namespace chronik::streams
