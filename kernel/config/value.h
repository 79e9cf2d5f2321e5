// SPDX-License-Identifier: Apache-2.0
// The types of settings, and their values.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "kernel/config/host_port.h"

namespace chronik::config {

enum class OptionType {
  kString,
  kSecret,  // a string that is never printed
  kInt,
  kBytes,     // 1048576, "64MiB", "1GiB": a size
  kDuration,  // "10ms", "5s", "1h"; held in nanoseconds
  kBool,
  kFloat,
  kEnum,  // one of `choices`
  kPath,
  kHostPort,
  kStringList,
  kPeers,  // the nodes of the cluster
  kListeners,
};

// One node of [cluster.peers].
struct Peer {
  uint64_t id = 0;       // 1 and up
  HostPort address;      // what Kafka clients connect to
  HostPort rpc_address;  // what other nodes connect to; the port of `address` + 10000 unless it is given
  std::string rack;
  std::string datacenter;

  friend bool operator==(const Peer&, const Peer&) = default;
};

// One of [[broker.listeners]].
struct Listener {
  bool tls() const { return protocol.ends_with("ssl"); }
  bool sasl() const { return protocol.starts_with("sasl"); }

  std::string name;  // in upper case
  HostPort listen;
  HostPort advertised;   // empty: derived
  std::string protocol;  // "plaintext", "ssl", "sasl_plaintext" or "sasl_ssl"
  std::string tls_cert_file = {};
  std::string tls_key_file = {};
  std::string tls_ca_file = {};      // empty: clients are not asked for certificates
  std::string tls_client_auth = {};  // with tls_ca_file: "required" or "requested"
  std::string tls_key_password_file = {};
  std::string tls_crl_file = {};
  std::string tls_ca_password_file = {};  // empty: that of the key
  std::string sasl_mechanisms = {};       // separated by blanks or commas; empty: all that the node offers
  std::string plain_users_file = {};

  friend bool operator==(const Listener&, const Listener&) = default;
};

// kString, kSecret, kEnum, kPath: string. kInt, kBytes, kDuration: int64_t. The rest is what its name says.
using Value = std::variant<bool, int64_t, double, std::string, HostPort, std::vector<std::string>, std::vector<Peer>,
                           std::vector<Listener>>;

}  // namespace chronik::config
