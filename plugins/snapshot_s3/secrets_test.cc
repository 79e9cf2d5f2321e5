// SPDX-License-Identifier: Apache-2.0
// Goal: no message contains a secret key, a session token or a password. Method: a mock bucket echoes them in its
// errors, as S3 does, and endpoints carry them. The tokens of credential services are covered with those services.
#include <gmock/gmock.h>

#include <cstdlib>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

using testing::HasSubstr;
using testing::Not;

class Secrets : public StoreFixture {
 protected:
  Secrets() {
    ::setenv("AWS_SECRET_ACCESS_KEY", secret_key_.c_str(), 1);
    ::setenv("AWS_SESSION_TOKEN", token_.c_str(), 1);
  }

  std::string MessageFor(const MockResponse& response) {
    bucket_.Script("PutObject", response);
    const Outcome outcome = OutcomeOf([&] { Put("key", "data"); });
    EXPECT_NE(outcome.status, CHR_OK);
    EXPECT_THAT(outcome.message, Not(HasSubstr("HIDE")));
    return outcome.message;
  }

  const std::string secret_key_ = "keyHIDE/0123456789+HIDE";
  const std::string token_ = "tokenHIDE/abcdefghij+HIDE/klmnopqrstuvwxyzHIDE==";
};

TEST_F(Secrets, DetailsOfAnErrorAreNotShown) {
  Open({{"retry_timeout", "0s"}});
  EXPECT_THAT(MessageFor(ErrorReply(403, "SignatureDoesNotMatch", "Check your key",
                                    "<CanonicalRequest>x-amz-security-token:" + token_ + "</CanonicalRequest>")),
              HasSubstr("HTTP 403 SignatureDoesNotMatch: Check your key"));
  EXPECT_THAT(MessageFor(ErrorReply(400, "ExpiredToken", "Expired", "<Token-0>" + token_ + "</Token-0>")),
              HasSubstr("ExpiredToken"));
  MessageFor(Reply(400, "bad header: " + token_));
}

TEST_F(Secrets, AWrongSecretIsNotTriedAgain) {
  Open({{"retry_timeout", "10m"}});  // the bucket would accept a second attempt
  EXPECT_THAT(MessageFor(ErrorReply(403, "SignatureDoesNotMatch")), HasSubstr("HTTP 403 SignatureDoesNotMatch"));
}

TEST_F(Secrets, EchoInTheMessageOrCodeIsRedacted) {
  Open({{"retry_timeout", "0s"}});
  EXPECT_THAT(MessageFor(ErrorReply(403, "InvalidToken", "token " + token_ + " and key " + secret_key_ + " are bad")),
              HasSubstr("token [redacted] and key [redacted] are bad"));
  MessageFor(ErrorReply(403, token_));
  MessageFor(ErrorReply(200, "InternalError", token_));
  MessageFor(ErrorReply(403, "InvalidToken", "truncated: " + token_.substr(0, 15) + "..."));
  MessageFor(ErrorReply(403, "InvalidToken", "keyHIDE%2F0123456789%2BHIDE"));
  MessageFor(ErrorReply(403, "InvalidToken", "keyHIDE&#47;0123456789&#43;HIDE"));
  MessageFor(ErrorReply(502, "BadGateway", "cannot use 'http://user:HIDE@proxy:3128'"));
}

TEST_F(Secrets, EndpointWithAPasswordIsRejectedWithoutShowingIt) {
  const std::string& authority = bucket_.server().authority();
  for (const std::string& endpoint :
       {"http://HIDE:HIDE@" + authority, "user:HIDE@" + authority, "http://user:HIDE/?#@HIDE@" + authority,
        "http://" + authority + "/?X-Amz-Security-Token=HIDE"}) {
    const Outcome outcome = OutcomeOf([&] { Open({{"endpoint", endpoint}}); });
    EXPECT_EQ(outcome.status, CHR_E_CONFIG);
    EXPECT_THAT(outcome.message, HasSubstr(authority));
    EXPECT_THAT(outcome.message, Not(HasSubstr("HIDE")));
  }
}

}  // namespace
}  // namespace chronik_snapshot_s3
