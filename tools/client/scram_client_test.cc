// SPDX-License-Identifier: Apache-2.0
// Goal: the SCRAM client follows RFC 7677, and does not trust a server that deviates from it.
#include "tools/client/scram_client.h"

#include <gtest/gtest.h>

namespace chronik::client {
namespace {

TEST(ScramClientTest, FollowsTheExampleOfRfc7677) {
  ScramClient client(security::Digest::kSha256, "user", "rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(client.First(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  EXPECT_FALSE(client.Verifies(""));
  const std::string nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  EXPECT_EQ(*client.Prove(nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "pencil"),
            "c=biws," + nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_TRUE(client.Verifies("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
  EXPECT_FALSE(client.Verifies("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
}

TEST(ScramClientTest, EscapesTheUserName) {
  EXPECT_EQ(ScramClient(security::Digest::kSha512, "CN=a,b", "x").First(), "n,,n=CN=3Da=2Cb,r=x");
}

TEST(ScramClientTest, RejectsInvalidChallenges) {
  for (const char* challenge : {"", "r=other,s=YQ==,i=4096", "r=ab,s=YQ==,i=4096", "r=abc,s=,i=4096",
                                "r=abc,s=YQ==", "r=abc,s=YQ==,i=4095", "r=abc,s=YQ==,i=16385", "r=abc,s=YQ==,i=4096x"})
    EXPECT_FALSE(ScramClient(security::Digest::kSha256, "u", "ab").Prove(challenge, "p").ok()) << challenge;
}

}  // namespace
}  // namespace chronik::client
