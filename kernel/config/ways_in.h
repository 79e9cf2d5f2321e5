// SPDX-License-Identifier: Apache-2.0
// Protection is whole, or the node does not start. Once a node has TLS, a login or ACLs anywhere, each of its ports
// that other machines can reach is protected too, or the configuration says in so many words that it is open.
#pragma once

#include <string>

#include "kernel/config/findings.h"

namespace chronik::config {

// Whether other machines can reach this host:port.
bool IsExposed(const std::string& listen);

// By SASL or by a certificate.
bool RequiresLogin(const Listener& listener);

// True for a default that, once it is written into a file, says that a way in is meant to be open.
bool OpensIfWritten(const Entry& entry);

// Adds a line for each Kafka listener, the port between nodes and the HTTP listener, if a default leaves it open. The
// admin API needs none: it listens on this machine only, and admin.remote defaults to the ACLs.
void FindOpenWaysIn(Findings& found);

}  // namespace chronik::config
