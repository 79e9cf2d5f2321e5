// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cstdlib>

#include <chronik/sdk/system_authorities.h>

namespace chronik::sdk {
namespace {

TEST(SystemAuthoritiesTest, ReplacesOnlyADefaultThatIsMissing) {
  ::setenv("SSL_CERT_FILE", "/chosen.pem", 1);
  EXPECT_STREQ(SystemAuthoritiesInsteadOf("/no/such/file.pem"), "/chosen.pem");
  EXPECT_EQ(SystemAuthoritiesInsteadOf("/dev/null"), nullptr);
  EXPECT_EQ(SystemAuthoritiesInsteadOf(nullptr), nullptr);
}

}  // namespace
}  // namespace chronik::sdk
