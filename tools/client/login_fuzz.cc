// SPDX-License-Identifier: Apache-2.0
// Goal: no settings file and no response of a token service crashes a client, or breaks out of the SASL message.
// Method: the input as each of them. Nothing is read or requested.
#include <algorithm>
#include <cctype>
#include <cstdint>
#include <string>

#include "kernel/base/invariant.h"
#include "tools/client/aws_credentials.h"
#include "tools/client/failure.h"
#include "tools/client/kafka_connection.h"
#include "tools/client/msk_token.h"

namespace chronik::client {
namespace {

void TrySettings(const std::string& text) try {
  OAuthSettings settings;
  for (const Property& property : ParseProperties(text)) {
    if (!settings.Set(property, "file") && property.key == "sasl.jaas.config")
      settings.SetFromJaas(property.java, "file");
  }
  settings.SetRegion(text, "");
  settings.CheckComplete("file");
  CHRONIK_CHECK(!settings.token.contains('\1'));
  CHRONIK_CHECK(!settings.aws || settings.aws->sts_region.find_first_of("./@:") == std::string::npos);
} catch (const Failure& failure) {
  CHRONIK_CHECK(failure.code == kUsage);
}

void TryCredentials(const std::string& text) try {
  CHRONIK_CHECK(IsBearerToken(SignMskToken(sdk::ParseAwsProfile(text, "default"), "eu-west-1", 0)));
  CHRONIK_CHECK(std::ranges::all_of(AwsErrorCode(text), [](unsigned char c) { return std::isalpha(c) != 0; }));
  CHRONIK_CHECK(IsBearerToken(SignMskToken(ParseAwsCredentials("service", text).keys, "eu-west-1", 0)));
} catch (const sdk::Error& failure) {
  CHRONIK_CHECK(std::string(failure.what()).starts_with("service: the response"));
}

}  // namespace

const char* const kClientId = "fuzzer";

}  // namespace chronik::client

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(data, data + size);
  chronik::client::TrySettings(text);
  chronik::client::TryCredentials(text);
  return 0;
}
