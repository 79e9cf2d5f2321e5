// SPDX-License-Identifier: Apache-2.0
// Adds streams groups to a node.
#include "features/node.h"
#include "features/streams/node/apis.h"

namespace chronik::main {

Status AddStreams(const FeatureHost& host) {
  api::AddStreamsApis(host.broker.AddService<streams::StreamsService>(host.setup.config.Read<streams::Options>()),
                      host.parts.rows);
  return {};
}

}  // namespace chronik::main
