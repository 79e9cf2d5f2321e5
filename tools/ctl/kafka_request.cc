// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/kafka_request.h"

#include <algorithm>
#include <chrono>
#include <sstream>

#include "tools/ctl/kafka_login.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

Bytes AskOne(const std::string& server, const ClientConfig& client, std::chrono::milliseconds timeout,
             const ByteChain& frame) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  try {
    KafkaConnection connection(server, client, deadline);
    if (client.sasl()) LogIn(connection, client);
    return connection.Exchange(frame);
  } catch (const ConnectionDropped&) {
    DiagnoseDrop(server, client, deadline);
    throw;
  }
}

}  // namespace

Bytes AskBroker(const Globals& globals, const ByteChain& frame) {
  const std::string servers = BootstrapServers(globals);
  const auto count = std::count(servers.begin(), servers.end(), ',') + 1;
  const std::chrono::milliseconds timeout = std::chrono::seconds(globals.timeout_s);
  std::istringstream list(servers);
  std::string why = "no server is named";
  for (std::string server; std::getline(list, server, ',');) {
    try {
      return AskOne(server, globals.client, timeout / count, frame);
    } catch (const Failure& failure) {
      if (failure.code != kNotReachable) throw;
      why = failure.what();
    }
  }
  throw Failure(kNotReachable, "no broker answers at " + servers + ": " + why +
                                   "; is it running, and is --bootstrap or --config right?");
}

}  // namespace chronik::ctl
