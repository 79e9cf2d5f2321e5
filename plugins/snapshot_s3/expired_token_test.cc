// SPDX-License-Identifier: Apache-2.0
// Goal: an expired token fails at once if it cannot change and is retried if it can. Method: a mock bucket that
// responds with ExpiredToken, with keys from the environment and from a file.
#include <gmock/gmock.h>

#include <fstream>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

using testing::HasSubstr;
using ExpiredToken = StoreFixture;

TEST_F(ExpiredToken, KeysFromTheEnvironmentFailAtOnce) {
  Open();
  bucket_.Script("PutObject", ErrorReply(400, "ExpiredToken"));
  const Outcome outcome = OutcomeOf([&] { Put("key", "data"); });
  EXPECT_EQ(outcome.status, CHR_E_DENIED);
  EXPECT_THAT(outcome.message, HasSubstr("the session token in the environment has expired"));
  EXPECT_EQ(bucket_.Requests("PutObject").size(), 1U);
}

TEST_F(ExpiredToken, FileIsReadAgain) {
  const chronik::sdk::testing::TempDir directory;
  const std::string path = directory.path() + "/credentials";
  const auto write_token = [&](const std::string& token) {
    std::ofstream(path) << "[default]\naws_access_key_id=a\naws_secret_access_key=b\naws_session_token=" << token;
  };
  write_token("old");
  Open({{"credentials", "file"}, {"credentials_file", path}});
  bucket_.Script("PutObject", [&](const MockRequest&) {
    write_token("new");
    return ErrorReply(400, "ExpiredToken");
  });
  Put("key", "data");
  EXPECT_EQ(bucket_.Requests("PutObject").at(1).Header("x-amz-security-token"), "new");
}

}  // namespace
}  // namespace chronik_snapshot_s3
