// SPDX-License-Identifier: Apache-2.0
// SASL authentication on a KafkaConnection, and the diagnosis of security settings that do not fit a listener.
#pragma once

#include <string>

#include "tools/client/kafka_connection.h"

namespace chronik::client {

// Authenticates with PLAIN, SCRAM or OAUTHBEARER. Throws SecurityFailure if either side rejects the other. From the
// time that it returns, the caller has to log in again before the next request (KIP-368).
KafkaConnection::Deadline LogIn(KafkaConnection& connection, const ClientConfig& client);

// Finds out whether `server` dropped a connection because it needs TLS, SASL or a client certificate, and throws
// SecurityFailure if so. A broker closes such connections without giving a reason. Sends no password.
void DiagnoseDrop(const std::string& server, const ClientConfig& client, KafkaConnection::Deadline deadline);

}  // namespace chronik::client
