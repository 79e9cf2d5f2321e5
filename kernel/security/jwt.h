// SPDX-License-Identifier: Apache-2.0
// Validates the signed JSON Web Tokens (RFC 7519) of OAUTHBEARER.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/security/jwks.h"
#include "kernel/security/sasl.h"

namespace chronik::security {

struct TokenRules {
  std::string issuer;
  std::vector<std::string> audiences;  // a token must name one of them
  std::string principal_claim = "sub";
  Duration clock_skew = std::chrono::seconds(30);
  std::string groups_claim = {};  // empty: clients have no groups
  bool groups_required = false;
  std::string audience_claim = "aud";
};

// kUnauthorized with the reason; kNotFound if the token names a key that `keys` lacks.
Result<Identity> VerifyToken(std::string_view token, const KeySet& keys, const TokenRules& rules, WallTime now);

// The second half of VerifyToken: checks the JSON of the claims, whose signature is known to be right.
Result<Identity> CheckClaims(std::string_view json, const TokenRules& rules, WallTime now);

}  // namespace chronik::security
