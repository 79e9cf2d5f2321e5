// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/kafka_request.h"

#include <algorithm>
#include <chrono>
#include <sstream>

#include "kernel/base/ascii.h"
#include "tools/client/kafka_login.h"
#include "tools/ctl/destination.h"
#include "tools/ctl/where.h"

const char* const chronik::client::kClientId = "chronikctl";

namespace chronik::ctl {
namespace {

// Kafka's clients also take "a:9092, SSL://b:9092".
std::string BareAddress(std::string_view server) {
  if (const size_t at = server.find("://"); at != std::string_view::npos) server.remove_prefix(at + 3);
  return std::string(Trim(server));
}

}  // namespace

void AskOne(const std::string& server, const client::ClientConfig& client, std::chrono::milliseconds timeout,
            const std::function<void(client::KafkaConnection&)>& ask, const std::atomic<bool>* interrupted) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  try {
    client::KafkaConnection connection(server, client, deadline, {.interrupted = interrupted});
    if (client.sasl()) LogIn(connection, client);
    ask(connection);
  } catch (const client::ConnectionDropped&) {
    DiagnoseDrop(server, client, deadline);
    throw;
  } catch (const SecurityFailure& failure) {
    if (Trim(client.password) == client.password) throw;
    throw SecurityFailure(std::string(failure.what()) + "; note that the password begins or ends with a space");
  }
}

void AskBroker(const Globals& globals, const std::function<void(client::KafkaConnection&)>& ask) {
  const auto bootstrap = BootstrapWithDestination(globals);
  const std::string& servers = bootstrap.first;
  const Destination& destination = bootstrap.second;
  const auto check_and_ask = [&](client::KafkaConnection& connection) {
    if (!destination.cluster_id.empty()) CheckDestination(connection, destination);
    ask(connection);
  };
  const auto count = std::count(servers.begin(), servers.end(), ',') + 1;
  const std::chrono::milliseconds timeout = std::chrono::seconds(globals.timeout_s);
  std::istringstream list(servers);
  std::string why = "no server is named";
  for (std::string server; std::getline(list, server, ',');) {
    try {
      return AskOne(BareAddress(server), globals.client, timeout / count, check_and_ask);
    } catch (const Failure& failure) {
      if (failure.code != kNotReachable) throw;
      why = failure.what();
    }
  }
  const std::string hint =
      destination.node == 0 ? kNoBrokerHint : "node " + std::to_string(destination.node) + " advertises this address";
  throw Failure(kNotReachable, "no broker answers at " + servers + ": " + why + "; " + hint);
}

}  // namespace chronik::ctl
