// SPDX-License-Identifier: Apache-2.0
// The subject of a client's certificate as Java's X500Principal writes it, so that ACLs and mapping rules carry over
// from Kafka.
#pragma once

#include <openssl/types.h>

#include <string>

namespace chronik::server {

// RFC 2253, the most specific part first: "CN=alice,OU=Payments,O=Example".
std::string SubjectOf(const X509* certificate);

}  // namespace chronik::server
