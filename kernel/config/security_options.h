// SPDX-License-Identifier: Apache-2.0
// The keys of [security] and [security.oauth]: their declarations, their values, and the rules between them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/config/config.h"

namespace chronik::config {

struct Findings;

struct OAuthSettings {
  std::string jwks_url;  // empty: no tokens are checked
  std::string ca_file;
  std::string bearer_token_file;
  std::string issuer;
  std::vector<std::string> audience;
  std::string audience_claim;
  std::string principal_claim;
  std::string groups_claim;  // empty: tokens give no groups
  bool groups_required = false;
  Duration refresh_interval{};
  Duration clock_skew{};
};

struct SecuritySettings {
  bool authorization = false;
  bool allow_everyone_if_no_acl_found = false;
  std::vector<std::string> super_users;
  std::vector<std::string> sasl_mechanisms;  // empty: all that are possible
  std::string principal_mapping_rules;
  Duration max_session_lifetime{};
  Duration max_metadata_age{};
  Duration authentication_timeout{};
  uint32_t authentication_max_bytes = 0;
  std::string audit_log;
  OAuthSettings oauth;
};

std::vector<OptionSpec> SecurityOptions();
std::vector<OptionSpec> OAuthOptions();

// True with a claim for them, and with an authenticator plugin, which may name some.
bool ClientsMayHaveGroups(const Config& config);

// Checks the SASL mechanisms and [security.oauth].
void CheckLogins(Findings& found);

}  // namespace chronik::config
