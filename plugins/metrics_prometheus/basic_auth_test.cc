// SPDX-License-Identifier: Apache-2.0
// Goal: only the configured credentials are admitted. Method: the example of RFC 7617, and variations of it.
#include "plugins/metrics_prometheus/basic_auth.h"

#include <gtest/gtest.h>

#include <fstream>

#include <chronik/sdk/guard.h>
#include <chronik/sdk/testing/fake_host.h>

namespace chronik_metrics_prometheus {
namespace {

BasicAuth AuthWith(const std::string& file_text) {
  const chronik::sdk::testing::TempDir dir;
  std::ofstream(dir.path() + "/password") << file_text;
  return {"Aladdin", dir.path() + "/password"};
}

TEST(BasicAuth, AdmitsTheCredentialsInAnySpellingOfTheScheme) {
  const BasicAuth auth = AuthWith("open sesame\r\n");
  EXPECT_TRUE(auth.Admits("Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="));
  EXPECT_TRUE(auth.Admits("bASIC   QWxhZGRpbjpvcGVuIHNlc2FtZQ=="));
}

TEST(BasicAuth, RefusesEverythingElse) {
  const BasicAuth auth = AuthWith("open sesame");
  for (const char* header : {"", "Basic", "Basic ", "Basic QWxhZGRpbjo=", "Basic QWxhZGRpbjpvcGVuIHNlc2Ft",
                             "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==x", "Token QWxhZGRpbjpvcGVuIHNlc2FtZQ=="}) {
    EXPECT_FALSE(auth.Admits(header)) << header;
  }
}

TEST(BasicAuth, NeedsExactlyOneLine) {
  EXPECT_THROW(AuthWith(" \n"), chronik::sdk::Error);
  EXPECT_THROW(AuthWith("one\ntwo\n"), chronik::sdk::Error);
}

}  // namespace
}  // namespace chronik_metrics_prometheus
