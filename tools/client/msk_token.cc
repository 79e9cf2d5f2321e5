// SPDX-License-Identifier: Apache-2.0
#include "tools/client/msk_token.h"

#include <map>
#include <string_view>

#include "kernel/base/ascii.h"
#include "kernel/security/crypto.h"

namespace chronik::client {

std::string SignMskToken(const sdk::AwsKeys& keys, const std::string& region, std::time_t now) {
  const sdk::AwsSigner signer(region, "kafka-cluster", now);
  const std::string host = "kafka." + region + ".amazonaws.com";  // in every partition of AWS
  std::map<std::string, std::string> parameters{{"Action", "kafka-cluster:Connect"},
                                                {"X-Amz-Algorithm", sdk::AwsSigner::kAlgorithm},
                                                {"X-Amz-Credential", signer.Credential(keys.access_key)},
                                                {"X-Amz-Date", signer.time()},
                                                {"X-Amz-Expires", std::to_string(kMskTokenLifetime.count())},
                                                {"X-Amz-SignedHeaders", "host"}};
  if (!keys.session_token.empty()) parameters["X-Amz-Security-Token"] = keys.session_token;
  std::string query;
  for (const auto& [name, value] : parameters)
    query += (query.empty() ? "" : "&") + name + "=" + sdk::PercentEncode(value);
  const std::string signature = signer.Signature(
      keys.secret_key, "GET\n/\n" + query + "\nhost:" + host + "\n\nhost\n" + sdk::AwsSigner::HexDigest(""));
  // Amazon's signers add the user agent after they have signed.
  return security::EncodeBase64(
      "https://" + host + "/?" + query + "&X-Amz-Signature=" + signature + "&User-Agent=chronik",
      security::Base64::kUrl);
}

// For example b-1.shop.ab12cd.c2.kafka.eu-west-1.amazonaws.com, or
// boot-ab12.c2.kafka-serverless.eu-west-1.amazonaws.com.
std::string MskRegionOf(const std::string& servers) {
  const std::string text = ToLower(servers);
  for (const std::string_view service : {".kafka.", ".kafka-serverless."}) {
    for (size_t at = text.find(service); at != std::string::npos; at = text.find(service, at + 1)) {
      const size_t begin = at + service.size();
      const size_t end = text.find('.', begin);
      if (end != std::string::npos && std::string_view(text).substr(end).starts_with(".amazonaws.com"))
        return text.substr(begin, end - begin);
    }
  }
  return "";
}

}  // namespace chronik::client
