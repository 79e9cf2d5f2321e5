// SPDX-License-Identifier: Apache-2.0
#include "features/streams/streams_service.h"

#include <algorithm>

#include "features/streams/pure/streams_protocol.h"
#include "kernel/coordinator/coordinators.h"

namespace chronik::streams {

StreamsService::StreamsService(broker::BrokerNode& node, const Options& options)
    : options_(options), config_keys_(options) {
  // A group's own heartbeat interval may exceed this node's session timeout, and no member must expire for that.
  node.coordinators().AddGroupType(
      StreamsProtocol::Maker(std::max(options.session_timeout, Options().session_timeout)));
}

}  // namespace chronik::streams
