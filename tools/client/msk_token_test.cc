// SPDX-License-Identifier: Apache-2.0
// Goal: tokens for MSK are those of Amazon's signer. Method: the signatures are from aws-msk-iam-sasl-signer-python
// 1.0.2, at a fixed time and with made-up keys. No test opens a connection.
#include "tools/client/msk_token.h"

#include <gtest/gtest.h>

#include "kernel/security/crypto.h"
#include "tools/client/aws_credentials.h"
#include "tools/client/kafka_connection.h"

namespace chronik::client {

const char* const kClientId = "test";

namespace {

std::string SignedUrl(const std::string& region, const std::string& session_token = "") {
  const std::string token =
      SignMskToken({"MADEUPACCESSKEY", "made-up/secret+key", session_token}, region, 1'700'000'000);
  return security::DecodeBase64(token, security::Base64::kUrl).value_or("");
}

TEST(MskToken, IsAPresignedUrl) {
  EXPECT_EQ(SignedUrl("eu-west-1"),
            "https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256"
            "&X-Amz-Credential=MADEUPACCESSKEY%2F20231114%2Feu-west-1%2Fkafka-cluster%2Faws4_request"
            "&X-Amz-Date=20231114T221320Z&X-Amz-Expires=900&X-Amz-SignedHeaders=host"
            "&X-Amz-Signature=d021a63030a285442b6a9e266a485c675a450c0bd38552014e84a7df464d12ca&User-Agent=chronik");
}

TEST(MskToken, HasAmazonsSignatureInOtherPartitionsAndWithASession) {
  EXPECT_TRUE(SignedUrl("cn-north-1")
                  .ends_with("=2826762f254eb8047463c44187a5fb574574c7500849442fe4485854072dabb6&User-Agent=chronik"));
  EXPECT_TRUE(
      SignedUrl("us-gov-east-1", "made/up+session=token")
          .ends_with("&X-Amz-Security-Token=made%2Fup%2Bsession%3Dtoken&X-Amz-SignedHeaders=host&X-Amz-Signature="
                     "d7bf0f7ce08ead62d2318ab33f739ae88b2e35f04ed972519b7f263957d80297&User-Agent=chronik"));
}

TEST(MskRegion, IsInTheHostNamesOfMsk) {
  EXPECT_EQ(MskRegionOf("b-1.kafka.ab12cd.c2.kafka.eu-west-1.amazonaws.com:9098,b-2:9098"), "eu-west-1");
  EXPECT_EQ(MskRegionOf("proxy:1, boot-ab12.c2.Kafka-Serverless.us-east-2.amazonaws.com:9098"), "us-east-2");
  EXPECT_EQ(MskRegionOf("b-1.shop.ab12cd.c2.kafka.cn-north-1.amazonaws.com.cn:9098"), "cn-north-1");
  for (const char* other : {"", "b-1.kafka.shop.example:9098", "b-1.kafka.", "lb.elb.eu-west-1.amazonaws.com:9098"})
    EXPECT_EQ(MskRegionOf(other), "") << other;
}

TEST(AwsServices, AreReachedInClearTextOnlyOnThisMachine) {
  for (const char* url : {"https://agent.example/a", "http://127.1.2.3:80/a", "http://localhost/a", "http://[::1]/a"})
    EXPECT_TRUE(sdk::IsSafeForAwsCredentials(url)) << url;
  for (const char* url : {"", "agent.example", "http://127.0.0.1.example/", "http://127.0.0.1@agent.example/",
                          "https://user:password@agent.example/"})
    EXPECT_FALSE(sdk::IsSafeForAwsCredentials(url)) << url;
}

TEST(AwsCredentials, HaveTheirExpiryAndAreNeverPartial) {
  const std::string keys = "<Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>\n b\n</SecretAccessKey>";
  const sdk::AwsCredentials parsed =
      ParseAwsCredentials("STS", keys + "<Expiration>2023-11-14T22:13:20Z</Expiration></Credentials>");
  EXPECT_EQ(parsed.keys.secret_key, "b");
  EXPECT_EQ(parsed.expires_ns, 1'700'000'000'000'000'000U);
  for (const std::string& body : {keys, keys.substr(0, keys.size() - 5) + "</Credentials>",
                                  keys + "<Expiration>soon</Expiration></Credentials>", std::string("[]")})
    EXPECT_THROW(ParseAwsCredentials("STS", body), sdk::Error) << body;
}

}  // namespace
}  // namespace chronik::client
