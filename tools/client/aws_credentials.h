// SPDX-License-Identifier: Apache-2.0
// Finds the AWS credentials of this process, in the order of Amazon's library for Java. The first source that is
// configured is the only one that is tried, so that a failure does not lead to another identity.
#pragma once

#include <chronik/sdk/aws_credentials.h>

#include <string>

#include "tools/client/oauth_settings.h"
#include "tools/client/token_request.h"

namespace chronik::client {

// Throws NoToken or sdk::Error.
sdk::AwsCredentials LoadAwsCredentials(const AwsSettings& settings, const TokenLimits& limits);

// Parses a response of STS, which is XML, or of the container agent or the instance metadata service, which are JSON.
// Throws sdk::Error that begins with `failure`.
sdk::AwsCredentials ParseAwsCredentials(const std::string& failure, const std::string& body);
// Returns the code of an error of these services, if it has only letters. Their messages may echo a token.
std::string AwsErrorCode(const std::string& body);

}  // namespace chronik::client
