// SPDX-License-Identifier: Apache-2.0
// Goal: web identity, container and instance role credentials are fetched as AWS specifies, only when selected, and
// without a token in any message. Method: one mock on loopback plays all three services. The fixture points every
// service address at it, so no test uses a default address.
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <atomic>
#include <cstdlib>
#include <fstream>

#include "plugins/snapshot_s3/aws_provider.h"
#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// The simulated clock starts at 2023-11-14T22:13:20Z.
constexpr const char* kInOneHour = "2023-11-14T23:13:20Z";
constexpr uint64_t kInOneHourNs = 1'700'003'600'000'000'000;
constexpr uint64_t kMinuteNs = 60'000'000'000;
constexpr const char* kRolesPath = "/latest/meta-data/iam/security-credentials/";

class CredentialServices : public StoreFixture {
 protected:
  CredentialServices() {
    Set("AWS_ENDPOINT_URL_STS", service_.url());
    Set("AWS_EC2_METADATA_SERVICE_ENDPOINT", service_.url());
    Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", service_.url() + "/full");
    Set("AWS_ROLE_ARN", "arn:aws:iam::1:role/broker");
    Set("AWS_WEB_IDENTITY_TOKEN_FILE", token_file_);
    Set("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token_file_);
    WriteToken("HIDE+token\n");
  }

  static void Set(const char* name, const std::string& value) { ::setenv(name, value.c_str(), 1); }
  void WriteToken(const std::string& token) { std::ofstream(token_file_) << token; }
  // Replaces the next response that would hold credentials.
  void FailOnce(const MockResponse& response) {
    const std::scoped_lock lock(mutex_);
    failures_.push_back(response);
  }
  MockRequest LastPut() { return bucket_.Requests("PutObject").back(); }
  Outcome TryPut() {
    return OutcomeOf([&] { Put("key", "data"); });
  }

  MockResponse Serve(const MockRequest& request) {
    if (request.path == "/latest/api/token") return Reply(200, "HIDE+token");
    if (request.path == kRolesPath) return has_role_ ? Reply(200, "broker\n") : Reply(404);
    const std::scoped_lock lock(mutex_);
    if (!failures_.empty()) {
      MockResponse failure = failures_.front();
      failures_.pop_front();
      return failure;
    }
    const std::string number = std::to_string(++issued_);
    if (request.method == "POST") {
      return Reply(200, "<AssumeRoleWithWebIdentityResponse><Credentials><AccessKeyId>key" + number +
                            "</AccessKeyId><SecretAccessKey>HIDE-secret</SecretAccessKey><SessionToken>HIDE-session" +
                            number + "</SessionToken><Expiration>" + kInOneHour +
                            "</Expiration></Credentials></AssumeRoleWithWebIdentityResponse>");
    }
    return Reply(200, R"({"AccessKeyId": "key)" + number +
                          R"(", "SecretAccessKey": "HIDE-secret", "Token": "HIDE-session)" + number +
                          R"(", "Expiration": ")" + kInOneHour + "\"}");
  }

  const chronik::sdk::testing::TempDir directory_;
  const std::string token_file_ = directory_.path() + "/token";
  std::atomic<bool> has_role_ = true;
  std::mutex mutex_;
  std::deque<MockResponse> failures_;
  int issued_ = 0;
  MockServer service_{[this](const MockRequest& request) { return Serve(request); }};
};

class EachService : public CredentialServices, public testing::WithParamInterface<const char*> {
 protected:
  void OpenService(Options options = {}) {
    options["credentials"] = GetParam();
    Open(options);
  }
};

INSTANTIATE_TEST_SUITE_P(All, EachService, testing::Values("web_identity", "container", "instance_role"));

TEST_P(EachService, IsFetchedOnFirstUseAndRefreshedBeforeExpiry) {
  OpenService();
  EXPECT_EQ(service_.connections(), 0U);
  Put("key", "data");
  fake_->Advance(54 * kMinuteNs);
  Put("key", "data");
  EXPECT_THAT(LastPut().Header("authorization"), HasSubstr("Credential=key1/"));
  EXPECT_EQ(LastPut().Header("x-amz-security-token"), "HIDE-session1");
  fake_->Advance(2 * kMinuteNs);
  Put("key", "data");
  EXPECT_THAT(LastPut().Header("authorization"), HasSubstr("Credential=key2/"));
}

TEST_P(EachService, ExpiredTokenIsReplacedAndRetried) {
  OpenService();
  bucket_.Script("PutObject", ErrorReply(400, "ExpiredToken"));
  Put("key", "data");
  EXPECT_EQ(LastPut().Header("x-amz-security-token"), "HIDE-session2");
}

TEST_P(EachService, OutageAndCutOffResponseAreRetried) {
  OpenService();
  FailOnce(Reply(500));
  FailOnce(ReplyAndClose(200, "<Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>"));
  Put("key", "data");
  EXPECT_EQ(LastPut().Header("x-amz-security-token"), "HIDE-session1");
}

TEST_P(EachService, RejectionFailsAtOnceAndIsNeverAMissingObject) {
  OpenService();
  FailOnce(ErrorReply(403, "AccessDenied"));
  EXPECT_EQ(TryPut().status, CHR_E_DENIED);
  FailOnce(Reply(404));
  EXPECT_EQ(OutcomeOf([&] { store_->Remove("key", {}); }).status, CHR_E_CONFIG);
  FailOnce(Reply(307, "", {"Location: " + bucket_.server().url()}));
  EXPECT_EQ(TryPut().status, CHR_E_CONFIG);
  EXPECT_EQ(bucket_.server().connections(), 0U);
}

TEST_P(EachService, ErrorsAndLogsHoldNoSecret) {
  OpenService({{"retry_timeout", "0s"}});
  const std::vector<MockResponse> failures = {ErrorReply(400, "InvalidIdentityToken", "bad: HIDE+token HIDE%2Btoken"),
                                              Reply(401, R"({"code": "Denied", "message": "bad: HIDE+token"})"),
                                              Reply(500, "HIDE+token"),
                                              Reply(200, R"({"SecretAccessKey": "HIDE-secret", "Token": HIDE)")};
  for (const MockResponse& failure : failures) {
    FailOnce(failure);
    const Outcome outcome = TryPut();
    EXPECT_NE(outcome.status, CHR_OK);
    EXPECT_THAT(outcome.message, Not(HasSubstr("HIDE")));
  }
  bucket_.Script("PutObject", ErrorReply(403, "InvalidToken", "HIDE-session1 HIDE-secret"));
  EXPECT_THAT(TryPut().message, HasSubstr("InvalidToken: [redacted] [redacted]"));
  fake_->Advance(56 * kMinuteNs);
  FailOnce(failures[0]);
  Put("key", "data");
  ASSERT_EQ(fake_->logs().size(), 1U);
  EXPECT_THAT(fake_->logs()[0].text, HasSubstr("InvalidIdentityToken: bad: [redacted] [redacted]"));
}

TEST_P(EachService, PlainHttpBypassesTheProxy) {
  // The bucket doubles as the proxy, so it sees every request that uses one.
  Set("http_proxy", bucket_.server().url());
  OpenService();
  EXPECT_EQ(TryPut().status, CHR_OK);
  ::unsetenv("http_proxy");
  EXPECT_EQ(bucket_.server().requests().size(), 1U);
}

TEST_F(CredentialServices, NoneIsTriedUnlessSelected) {
  ::unsetenv("AWS_ACCESS_KEY_ID");
  Open();
  EXPECT_EQ(TryPut().status, CHR_E_CONFIG);
  EXPECT_EQ(service_.connections(), 0U);
}

TEST_F(CredentialServices, WebIdentitySendsTheCurrentTokenUnsigned) {
  Open({{"credentials", "web_identity"}});
  Put("key", "data");
  const MockRequest request = service_.requests().at(0);
  EXPECT_EQ(request.body,
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fbroker"
            "&RoleSessionName=chronik&WebIdentityToken=HIDE%2Btoken");
  EXPECT_EQ(request.Header("content-type"), "application/x-www-form-urlencoded");
  EXPECT_EQ(request.Header("authorization"), "");
  WriteToken("rotated");
  fake_->Advance(56 * kMinuteNs);
  Put("key", "data");
  EXPECT_THAT(service_.requests().at(1).body, HasSubstr("WebIdentityToken=rotated"));
}

TEST_F(CredentialServices, WebIdentityOptionsOverrideTheEnvironment) {
  std::ofstream(token_file_ + "2") << "other";
  Open({{"credentials", "web_identity"},
        {"sts_endpoint", service_.url() + "/sts/"},
        {"role_arn", "role"},
        {"role_session_name", "node1"},
        {"web_identity_token_file", token_file_ + "2"}});
  Put("key", "data");
  EXPECT_EQ(service_.requests().at(0).path, "/sts/");
  EXPECT_THAT(service_.requests().at(0).body, HasSubstr("RoleArn=role&RoleSessionName=node1&WebIdentityToken=other"));
}

TEST_F(CredentialServices, WebIdentityNamesMissingInputs) {
  Open({{"credentials", "web_identity"}});
  WriteToken("\n");
  EXPECT_THAT(TryPut().message, HasSubstr(token_file_ + "\": the file must have one line, and is empty"));
  Set("AWS_WEB_IDENTITY_TOKEN_FILE", token_file_ + "-absent");
  EXPECT_THAT(TryPut().message, HasSubstr("-absent\": No such file"));
  ::unsetenv("AWS_ROLE_ARN");
  EXPECT_THAT(TryPut().message, HasSubstr("role_arn or the environment variable AWS_ROLE_ARN"));
  EXPECT_EQ(service_.connections(), 0U);
}

TEST_F(CredentialServices, ContainerPrefersTheTokenFileAndTheRelativeUri) {
  Set("AWS_CONTAINER_AUTHORIZATION_TOKEN", "from-variable");
  Open({{"credentials", "container"}});
  Put("key", "data");
  EXPECT_EQ(service_.requests().at(0).path, "/full");
  EXPECT_EQ(service_.requests().at(0).Header("authorization"), "HIDE+token");

  Open({{"credentials", "container"}, {"container_endpoint", service_.url()}});
  EXPECT_THAT(TryPut().message, HasSubstr("container_endpoint needs"));
  ::unsetenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  Set("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "v2/id");
  EXPECT_THAT(TryPut().message, HasSubstr("must start with '/'"));
  Set("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/id");
  Put("key", "data");
  EXPECT_EQ(service_.requests().at(1).path, "/v2/id");
  EXPECT_EQ(service_.requests().at(1).Header("authorization"), "from-variable");
}

TEST_F(CredentialServices, ContainerRejectsBadInputs) {
  Open({{"credentials", "container"}});
  WriteToken("HIDE\r\nX-Other: HIDE");
  EXPECT_THAT(TryPut().message, testing::EndsWith("the file must have one line, and has 2"));
  WriteToken("HIDE\rX-Other: HIDE");
  EXPECT_EQ(TryPut().message, "the value of the header Authorization contains a line break");
  Set("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://user:HIDE@" + service_.authority());
  EXPECT_THAT(TryPut().message, StartsWith("AWS_CONTAINER_CREDENTIALS_FULL_URI: 'http://[redacted]@"));
  EXPECT_EQ(service_.connections(), 0U);
}

TEST_F(CredentialServices, InstanceRoleUsesASessionToken) {
  Open({{"credentials", "instance_role"}});
  Put("key", "data");
  const std::vector<MockRequest> requests = service_.requests();
  ASSERT_EQ(requests.size(), 3U);
  EXPECT_EQ(requests[0].method, "PUT");
  EXPECT_EQ(requests[0].Header("x-aws-ec2-metadata-token-ttl-seconds"), "300");
  EXPECT_EQ(requests[1].Header("x-aws-ec2-metadata-token"), "HIDE+token");
  EXPECT_EQ(requests[2].Header("x-aws-ec2-metadata-token"), "HIDE+token");
  EXPECT_EQ(requests[2].path, std::string(kRolesPath) + "broker");
}

TEST_F(CredentialServices, InstanceRoleNamesAMissingRole) {
  has_role_ = false;
  Open({{"credentials", "instance_role"}});
  EXPECT_EQ(TryPut().message, "instance role lookup: HTTP 404");
}

TEST_F(CredentialServices, InstanceRoleHasNoFallbackWithoutASessionToken) {
  const MockServer disabled([](const MockRequest&) { return Reply(403); });
  Open({{"credentials", "instance_role"}, {"instance_metadata_endpoint", disabled.url()}});
  EXPECT_EQ(TryPut().status, CHR_E_DENIED);
  EXPECT_EQ(disabled.requests().size(), 1U);
  EXPECT_EQ(service_.connections(), 0U);
}

TEST_F(CredentialServices, OptionsOfAnotherSourceAreNotIgnored) {
  for (const char* key : {"web_identity_token_file", "role_arn", "role_session_name", "sts_endpoint",
                          "container_endpoint", "instance_metadata_endpoint"}) {
    EXPECT_THAT(OutcomeOf([&] { Open({{key, service_.url()}}); }).message,
                StartsWith(std::string(key) + ": applies only"));
  }
  EXPECT_EQ(OutcomeOf([&] { Open({{"credentials", "container"}, {"profile", "other"}}); }).status, CHR_E_CONFIG);
  Open({{"profile", "other"}});
  ASSERT_EQ(fake_->logs().size(), 1U);
  EXPECT_THAT(fake_->logs()[0].text, StartsWith("profile: applies only"));
}

TEST_F(CredentialServices, ServiceUrlWithAPasswordIsRejected) {
  const std::string url = "http://user:HIDE@" + service_.authority();
  const Outcome outcome = OutcomeOf([&] { Open({{"credentials", "web_identity"}, {"sts_endpoint", url}}); });
  EXPECT_THAT(outcome.message, StartsWith("sts_endpoint: 'http://[redacted]@"));
}

// The function reads a variable and opens no connection.
TEST_F(CredentialServices, StsVariableKeepsPlainHttpOnTheMachine) {
  Set("AWS_ENDPOINT_URL_STS", "http://sts.example");
  EXPECT_THAT(OutcomeOf([] { chronik::sdk::AwsStsEndpoint("eu-west-1"); }).message,
              StartsWith("AWS_ENDPOINT_URL_STS: 'http://sts.example' must be https"));
}

TEST_F(CredentialServices, TokenFileIsNoPipe) {
  const std::string pipe = directory_.path() + "/pipe";
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  Open({{"credentials", "web_identity"}, {"web_identity_token_file", pipe}});
  EXPECT_THAT(TryPut().message, HasSubstr("is not a regular file"));
}

// The function compares strings and opens no connection.
TEST(ContainerUrls, PlainHttpIsLimitedToTheMachine) {
  for (const char* url : {"https://agent.example/a", "http://127.1.2.3:80/a", "http://localhost/a", "http://[::1]/a"}) {
    EXPECT_TRUE(chronik::sdk::IsSafeForAwsCredentials(url)) << url;
  }
  for (const char* url : {"http://agent.example/a", "http://127.0.0.1.example/a", "http://192.0.2.1/a"}) {
    EXPECT_FALSE(chronik::sdk::IsSafeForAwsCredentials(url)) << url;
  }
}

TEST(CredentialDocuments, ExpirationMayHaveAFractionAndAnOffset) {
  const chronik::sdk::AwsServices services{nullptr, DocumentField};
  const auto expiry = [&](const std::string& text) {
    return services.Parse("test", R"({"AccessKeyId": "a", "SecretAccessKey": "b", "Expiration": ")" + text + "\"}")
        .expires_ns;
  };
  for (const char* text :
       {kInOneHour, "2023-11-14T23:13:20.123456789Z", "2023-11-15T00:43:20+01:30", "2023-11-15T00:43:20.5+0130",
        "2023-11-14T22:13:20-01", "2023-11-14T23:13:20", "2023-11-14T23:13:20.999999999Z"}) {
    EXPECT_EQ(expiry(text), kInOneHourNs) << text;
  }
  EXPECT_EQ(expiry(""), std::nullopt);
  EXPECT_EQ(expiry("0001-01-01T00:00:00Z"), 0U);
  EXPECT_GT(expiry("9999-12-31T23:59:59Z"), 5 * kInOneHourNs);
  for (const char* text : {"tomorrow", "2023-11-14", "2023-11-14T23:13:20Zx", "2023-02-31T23:13:20Z"}) {
    EXPECT_EQ(OutcomeOf([&] { expiry(text); }).status, CHR_E_IO) << text;
  }
  EXPECT_EQ(OutcomeOf([&] { services.Parse("test", std::string(5000, '[')); }).status, CHR_E_IO);
}

}  // namespace
}  // namespace chronik_snapshot_s3
