// SPDX-License-Identifier: Apache-2.0
// Credentials that the plugin under test accepts, from the kit's command line.
#pragma once

#include <string>

namespace chronik_conformance {

// Tests that need a member are skipped if it is empty.
struct Account {
  std::string user;
  std::string password;
  std::string token;
};

inline Account& TheAccount() {
  static Account account;
  return account;
}

}  // namespace chronik_conformance
