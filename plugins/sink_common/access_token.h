// SPDX-License-Identifier: Apache-2.0
// Fetches an OAuth 2.0 access token.
#pragma once

#include <string>

#include "plugins/sink_common/credential_request.h"

namespace chronik_sink_common {

// Returns the token as the session token. Throws as CredentialProvider::Fetch does.
TemporaryCredentials FetchAccessToken(const chronik::sdk::Host& host, const CredentialRequest& request,
                                      const FetchLimits& limits);

// Unlike a signature, a token serves any party that reads it. Throws Error(CHR_E_CONFIG) that starts with `name` unless
// `url` is https or on loopback.
void RequireSafeForTokens(const std::string& name, const std::string& url);

}  // namespace chronik_sink_common
