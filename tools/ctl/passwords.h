// SPDX-License-Identifier: Apache-2.0
// Sets and compares the passwords of users. They are hashed here, so that none crosses the network in clear text.
#pragma once

#include <json/value.h>

#include <map>
#include <optional>
#include <string>

#include "kernel/metadata/client_commands.h"
#include "kernel/metadata/client_state.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

// With a new salt for each mechanism.
metadata::ChangeUser HashPassword(const std::string& name, const std::string& password);

// `action` is "create" or "set-password". Returns the response.
Json::Value PostPassword(const Globals& globals, const std::string& action, const std::string& name,
                         const std::string& password);

class StoredPasswords {
 public:
  // Needs `alter` on the cluster.
  explicit StoredPasswords(const Globals& globals);

  // Empty if the broker cannot tell: it is of release 0.5.0, or the name is too long for a query.
  std::optional<bool> Matches(const std::string& name, const std::string& password) const;

 private:
  const Globals& globals_;
  std::map<std::string, metadata::ClientState::Credentials> salts_;  // by user; without keys
};

}  // namespace chronik::ctl
