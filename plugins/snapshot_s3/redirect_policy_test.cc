// SPDX-License-Identifier: Apache-2.0
// Goal: the rules for redirect targets. Method: the policy alone, which compares strings and opens no connection.
#include "plugins/snapshot_s3/redirect_policy.h"

#include <gtest/gtest.h>

namespace chronik_snapshot_s3 {
namespace {

bool Follows(const std::string& endpoint, const std::string& target, const std::string& trusted = "") {
  const RedirectPolicy policy(endpoint, "archive", trusted);
  return policy.Objection(ParseUrl(endpoint).value(), ParseUrl(target).value()).empty();
}

TEST(RedirectRules, HttpsNeverLeadsToHttp) {
  EXPECT_FALSE(Follows("https://s3.example", "http://s3.example/key"));
  EXPECT_FALSE(Follows("https://s3.example", "http://other.example/key", "other.example"));
  EXPECT_TRUE(Follows("http://s3.example", "https://s3.example/key"));
  const RedirectPolicy policy("http://s3.example", "archive", "");
  EXPECT_NE(policy.Objection(ParseUrl("https://s3.example").value(), ParseUrl("http://s3.example").value()), "");
}

TEST(RedirectRules, EndpointAndItsBucketHostAreRelated) {
  EXPECT_TRUE(Follows("https://s3.example", "https://S3.Example:443/key"));
  EXPECT_TRUE(Follows("https://s3.example", "https://archive.s3.example/key"));
  for (const char* target : {"https://other.s3.example", "https://s3.example:8443", "https://s3.example.other.example",
                             "https://s3.example@other.example", "https://user:password@s3.example"}) {
    EXPECT_FALSE(Follows("https://s3.example", target)) << target;
  }
}

TEST(RedirectRules, AmazonS3MayRedirectOnlyToAmazonS3) {
  const std::string endpoint = "https://s3.amazonaws.com";
  for (const std::string name : {"archive.s3-eu-west-1", "archive.s3.eu-west-1", "s3.dualstack.us-gov-west-1"}) {
    EXPECT_TRUE(Follows(endpoint, "https://" + name + ".amazonaws.com")) << name;
    EXPECT_FALSE(Follows("https://s3.example", "https://" + name + ".amazonaws.com")) << name;
  }
  for (const std::string name : {"other.s3.eu-west-1", "s3-a-b-1.s3", "s3-fips.s3-us-west-2", "s3-a-1.us-east-1.elb",
                                 "ec2-1-2-3-4.compute-1", "s3.eu-west-1.amazonaws.com.other"}) {
    EXPECT_FALSE(Follows(endpoint, "https://" + name + ".amazonaws.com")) << name;
  }
  EXPECT_FALSE(Follows(endpoint, "https://s3.cn-north-1.amazonaws.com.cn"));
}

TEST(RedirectRules, TrustedHostsMatchWithTheirPort) {
  const std::string trusted = "A.example, b.example:9000,c.example:443";
  for (const char* target : {"https://a.example", "https://b.example:9000", "https://c.example"}) {
    EXPECT_TRUE(Follows("https://s3.example", target, trusted)) << target;
  }
  for (const char* target : {"https://a.example:9000", "https://b.example", "https://sub.a.example"}) {
    EXPECT_FALSE(Follows("https://s3.example", target, trusted)) << target;
  }
}

}  // namespace
}  // namespace chronik_snapshot_s3
