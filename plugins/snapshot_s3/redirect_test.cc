// SPDX-License-Identifier: Apache-2.0
// Goal: temporary redirects are followed with a new signature, but only to the same service, and a bucket in another
// region gives an error that says where it is. Method: mock buckets that redirect to themselves and to each other.
#include <gmock/gmock.h>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

using testing::HasSubstr;
using testing::Not;

class Redirect : public StoreFixture {
 protected:
  // Redirects the next request of `operation` to the same path and query at `origin`.
  void RedirectOnce(const std::string& operation, const std::string& origin) {
    bucket_.Script(operation, [origin](const MockRequest& request) {
      return Reply(307, "<Error><Code>TemporaryRedirect</Code></Error>",
                   {"Location: " + origin + request.path + (request.query.empty() ? "" : "?" + request.query)});
    });
  }

  MockBucket other_;
};

TEST_F(Redirect, TrustedHostGetsTheRequestWithANewSignature) {
  Open({{"redirect_hosts", other_.server().authority()}});
  RedirectOnce("PutObject", other_.server().url());
  RedirectOnce("GetObject", other_.server().url());
  Put("key", "data");
  EXPECT_EQ(Get("key"), "data");
  const MockRequest first = bucket_.Requests("PutObject").at(0);
  const MockRequest second = other_.Requests("PutObject").at(0);
  EXPECT_EQ(second.Header("host"), other_.server().authority());
  EXPECT_EQ(second.Header("content-md5"), first.Header("content-md5"));
  EXPECT_THAT(second.Header("authorization"), HasSubstr("Credential=fixed-key/"));
  EXPECT_NE(second.Header("authorization"), first.Header("authorization"));
}

TEST_F(Redirect, EndpointMayRedirectToItself) {
  Open();
  RedirectOnce("UploadPart", bucket_.server().url());
  RedirectOnce("CompleteMultipartUpload", "");  // a relative Location
  const std::string data = TestData(kTestPartBytes + 1);
  Put("key", data);
  EXPECT_TRUE(Get("key") == data);
  EXPECT_EQ(bucket_.Requests("UploadPart").at(1).query, "partNumber=1&uploadId=upload");
}

TEST_F(Redirect, AbortFollowsToo) {
  Open();
  RedirectOnce("AbortMultipartUpload", bucket_.server().url());
  const std::string data = TestData(kTestPartBytes + 1);
  store_->Put("key", 0, {})->Write(std::as_bytes(std::span(data)));
  EXPECT_EQ(bucket_.Requests("AbortMultipartUpload").size(), 2U);
}

TEST_F(Redirect, UnrelatedHostIsNotContacted) {
  Open();
  bucket_.Script("PutObject", Reply(307, "", {"Location: " + other_.server().url() + "/archive/key?token=HIDE"}));
  const Outcome outcome = OutcomeOf([&] { Put("key", "data"); });
  EXPECT_EQ(outcome.status, CHR_E_CONFIG);
  EXPECT_THAT(outcome.message, HasSubstr(other_.server().url()));
  EXPECT_THAT(outcome.message, HasSubstr("redirect_hosts"));
  EXPECT_THAT(outcome.message, Not(HasSubstr("HIDE")));
  EXPECT_EQ(other_.server().connections(), 0U);
}

TEST_F(Redirect, LoopEnds) {
  Open();
  for (int i = 0; i < 10; ++i) RedirectOnce("PutObject", bucket_.server().url());
  const Outcome outcome = OutcomeOf([&] { Put("key", "data"); });
  EXPECT_EQ(outcome.status, CHR_E_IO);
  EXPECT_THAT(outcome.message, HasSubstr("more than 5 redirects"));
  EXPECT_EQ(bucket_.Requests("PutObject").size(), 6U);
}

TEST_F(Redirect, MissingLocationFails) {
  Open();
  bucket_.Script("PutObject", Reply(307));
  EXPECT_THAT(OutcomeOf([&] { Put("key", "data"); }).message, HasSubstr("HTTP 307 without a valid Location"));
}

TEST_F(Redirect, PermanentRedirectNamesEndpointAndRegionEvenForALongKey) {
  Open();
  bucket_.Script("PutObject", Reply(301,
                                    "<Error><Code>PermanentRedirect</Code><Message>Use another endpoint</Message>"
                                    "<Endpoint>archive.s3.eu-west-1.example</Endpoint></Error>",
                                    {"x-amz-bucket-region: eu-west-1"}));
  const Outcome outcome = OutcomeOf([&] { Put(std::string(240, 'k'), "data"); });
  EXPECT_EQ(outcome.status, CHR_E_CONFIG);
  EXPECT_THAT(outcome.message,
              HasSubstr("set region to eu-west-1 (now us-east-1) and endpoint to s3.eu-west-1.example"));
  EXPECT_EQ(bucket_.server().requests().size(), 1U);
}

TEST_F(Redirect, WrongRegionIsNamed) {
  Open();
  bucket_.Script("GetObject",
                 ErrorReply(400, "AuthorizationHeaderMalformed", "Malformed", "<Region>eu-west-1</Region>"));
  const Outcome outcome = OutcomeOf([&] { Get("key"); });
  EXPECT_EQ(outcome.status, CHR_E_CONFIG);
  EXPECT_THAT(outcome.message, HasSubstr("set region to eu-west-1"));
}

TEST_F(Redirect, MalformedHostListIsRejected) {
  for (const char* hosts :
       {"https://a.example", "a.example/path", "*.example", "a.example:port", "user:HIDE@a.example"}) {
    const Outcome outcome = OutcomeOf([&] { Open({{"redirect_hosts", hosts}}); });
    EXPECT_EQ(outcome.status, CHR_E_CONFIG) << hosts;
    EXPECT_THAT(outcome.message, HasSubstr("redirect_hosts: "));
    EXPECT_THAT(outcome.message, Not(HasSubstr("HIDE")));
  }
}

}  // namespace
}  // namespace chronik_snapshot_s3
