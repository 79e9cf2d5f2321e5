// SPDX-License-Identifier: Apache-2.0
// The options that every discovery by a registry has.
#pragma once

#include <chronik/plugin.h>
#include <chronik/sdk/node_tls_settings.h>

namespace chronik_registry {

inline constexpr chr_option kNodesOption{
    "nodes",
    "string",
    "",
    nullptr,
    "The nodes to report until the registry has named any, as 1@host:port,2@host:port. Filled in from [cluster.peers].",
    0};
inline constexpr chr_option kEndpointsOption{
    "endpoints",
    "string",
    nullptr,
    nullptr,
    "The servers, as http://host:port,https://host:port. The next one is used when one does not answer.",
    0};
inline constexpr chr_option kTtlOption{
    "ttl",
    "duration",
    "10s",
    "2s..1h",
    "How long a registration outlives its node. The node renews it three times as often.",
    0};
inline constexpr chr_option kTimeoutOption{
    "timeout", "duration", "2s", "10ms..3s", "How long a server may take to answer.", 0};
inline constexpr chr_option kCaOption{
    "tls_ca_file", "path", "", nullptr, "The authorities of the servers' certificates. Empty: those of the system.", 0};
inline constexpr chr_option kCertOption{
    "tls_cert_file", "path", "", nullptr, "This node's certificate, for servers that demand one.", 0};
inline constexpr chr_option kKeyOption{"tls_key_file", "path", "", nullptr, "The key of that certificate.", 0};

}  // namespace chronik_registry
