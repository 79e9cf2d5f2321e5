// SPDX-License-Identifier: Apache-2.0
// A service in which nodes register themselves for a limited time, and which tells when the set changes.
#pragma once

#include <chrono>
#include <vector>

#include <chronik/sdk/discovery.h>

namespace chronik_registry {

// A watch is renewed this often, which also bounds how long a silent server goes unnoticed.
inline constexpr std::chrono::seconds kWatchTime{20};

// One thread uses an instance. Every call blocks, and throws if the service does not answer well.
class Registry {
 public:
  virtual ~Registry() = default;

  // Entries that are not "id@host:port" in effect are left out.
  virtual std::vector<chronik::sdk::Endpoint> List() = 0;
  // Returns when the set may differ from that of the last List, after kWatchTime at the latest.
  virtual void AwaitChange() = 0;

  virtual void Register(const chronik::sdk::Endpoint& self) = 0;
  // False if the service does not have the registration any more.
  virtual bool Renew() = 0;
  virtual void Deregister() = 0;
};

// Appends the node unless its id or its address is malformed: others may write to a registry, too.
inline void AddIfValid(const std::string& id, const std::string& address, std::vector<chronik::sdk::Endpoint>& nodes) {
  try {
    nodes.push_back(chronik::sdk::ParseNode(id + "@" + address));
  } catch (const chronik::sdk::Error&) {
    return;
  }
}

}  // namespace chronik_registry
