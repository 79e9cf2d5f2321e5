// SPDX-License-Identifier: Apache-2.0
// Goal: a 2xx response that is cut off, holds an error or has the wrong range is retried and never counts as success.
// Method: a mock bucket sends such responses first and then behaves.
#include <gmock/gmock.h>

#include "plugins/snapshot_s3/store_fixture.h"

namespace chronik_snapshot_s3 {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using IncompleteResponse = StoreFixture;

constexpr const char* kDeclaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

TEST_F(IncompleteResponse, CompletionIsRetriedUntilItsResultIsComplete) {
  Open();
  const std::string data = TestData(kTestPartBytes + 100);
  const std::string declaration = kDeclaration;
  const std::vector<std::string> bodies = {"",
                                           declaration + "   ",
                                           "<?xml vers",
                                           declaration + "<Err",
                                           declaration + "<CompleteMultipartUploadResult><ETag>e</ETag>",
                                           declaration + "<Error xmlns=\"x\"><Code>InternalError</Code></Error>"};
  for (size_t i = 0; i < bodies.size(); ++i) {
    const std::string key = "key" + std::to_string(i);
    bucket_.Script("CompleteMultipartUpload", ReplyAndClose(200, bodies[i]));
    Put(key, data);
    EXPECT_TRUE(bucket_.Object("/archive/" + key).starts_with(data)) << bodies[i];
  }
}

TEST_F(IncompleteResponse, CommitFailsWhenRetriesRunOut) {
  Open({{"retry_timeout", "0s"}});
  bucket_.Script("CompleteMultipartUpload", ReplyAndClose(200, kDeclaration));
  const Outcome outcome = OutcomeOf([&] { Put("key", TestData(kTestPartBytes + 1)); });
  EXPECT_EQ(outcome.status, CHR_E_IO);
  EXPECT_THAT(outcome.message, HasSubstr("CompleteMultipartUpload: HTTP 200: the response body is cut off"));
  EXPECT_EQ(bucket_.Requests("AbortMultipartUpload").size(), 1U);
}

TEST_F(IncompleteResponse, CompletionThatTookEffectIsRecognizedByTheTrailer) {
  Open();
  bucket_.Script("CompleteMultipartUpload", [&](const MockRequest& request) {
    bucket_.Execute(request);
    return ReplyAndClose(200, kDeclaration);
  });
  Put("key", TestData(kTestPartBytes + 1));
  EXPECT_EQ(bucket_.Requests("CompleteMultipartUpload").size(), 2U);
  EXPECT_EQ(bucket_.Requests("GetObject").size(), 1U);
}

TEST_F(IncompleteResponse, UploadThatVanishedFailsTheCommit) {
  Open();
  bucket_.Script("CompleteMultipartUpload", ReplyAndClose(200, kDeclaration));
  bucket_.Script("CompleteMultipartUpload", ErrorReply(404, "NoSuchUpload"));
  EXPECT_EQ(OutcomeOf([&] { Put("key", TestData(kTestPartBytes + 1)); }).status, CHR_E_IO);
}

TEST_F(IncompleteResponse, WebPageDoesNotCompleteAnUpload) {
  Open();
  bucket_.Script("CompleteMultipartUpload", Reply(200, "<!doctype html><html>Sign in</html>"));
  EXPECT_EQ(OutcomeOf([&] { Put("key", TestData(kTestPartBytes + 1)); }).status, CHR_E_IO);
}

TEST_F(IncompleteResponse, CreationOfAnUploadIsRetried) {
  Open();
  bucket_.Script("CreateMultipartUpload", ReplyAndClose(200, "<InitiateMultipartUploadResult><UploadId>up"));
  Put("key", TestData(kTestPartBytes + 1));
  EXPECT_EQ(bucket_.Requests("CreateMultipartUpload").size(), 2U);
}

TEST_F(IncompleteResponse, ListsAreRetried) {
  Open();
  Put("a", "1");
  Put("b", "2");
  bucket_.Script("ListObjectsV2",
                 ReplyAndClose(200, "<ListBucketResult><Contents><Key>a</Key><Size>25</Size></Contents>"));
  EXPECT_THAT(List(), ElementsAre("a", "b"));

  bucket_.Script("ListMultipartUploads", ReplyAndClose(200, "<ListMultipartUploadsResult><Upload>"));
  store_->CleanUp({});
  EXPECT_EQ(bucket_.Requests("ListMultipartUploads").size(), 2U);
}

TEST_F(IncompleteResponse, CutOffHeadersAndErrorsAreRetried) {
  Open();
  bucket_.Script("PutObject", MockResponse{"HTTP/1.1 200 OK\r\nServer: mock\r\n", true});
  Put("key", "data");
  bucket_.Script("DeleteObject", ReplyAndClose(200, "<Error xmlns=\"x\"><Code>Inter"));
  store_->Remove("key", {});
  EXPECT_EQ(bucket_.Object("/archive/key"), "");
}

TEST(ResponseHeaders, AreThoseOfTheFinalResponseWithoutWhiteSpace) {
  const MockServer server([](const MockRequest&) {
    return MockResponse{
        "HTTP/1.1 100 Continue\r\nEarly: 1\r\n\r\n"
        "HTTP/1.1 200 OK\r\nETag:\r\nBlank: \r\nTwice: 1\r\nTWICE: \t2 3 \r\n\r\n",
        true};
  });
  chronik_sink_common::HttpClient client({"", std::chrono::seconds(10), std::chrono::seconds(10)});
  const HttpResponse response = client.Do({"GET", server.url(), {}, {}, {}, {}, chronik::sdk::ProxyUse::kNever}, {});
  EXPECT_EQ(response.headers, (decltype(response.headers){{"blank", ""}, {"etag", ""}, {"twice", "2 3"}}));
}

TEST_F(IncompleteResponse, RangeThatDiffersFromItsHeadersIsRetried) {
  Open();
  Put("key", "0123456789");
  const std::vector<MockResponse> responses = {
      ReplyAndClose(206, "xx", {"Content-Range: bytes 2-5/34"}),
      ReplyAndClose(206, "xx", {"Content-Range: bytes 2-5/34", "Content-Length: 4"}),
      Reply(206, "xxxx", {"Content-Range: bytes 2-3/34"}),
      Reply(206, "xxxxxx", {"Content-Range: bytes 2-7/34"}),
      Reply(206, "xxxx", {"Content-Range: bytes 0-3/34"}),
      Reply(206, "xxxx", {"Content-Range: bytes 2-5/*"}),
      Reply(206, "xxxx", {"Content-Range: bytes 2-5/4"}),
      Reply(206, "xxxx"),
      Reply(200, "xxxx")};
  for (const MockResponse& response : responses) {
    bucket_.Script("GetObject", response);
    EXPECT_EQ(Get("key", 2, 4), "2345") << response.bytes;
  }
}

TEST_F(IncompleteResponse, IgnoredRangeIsNamed) {
  Open({{"retry_timeout", "0s"}});
  bucket_.Script("GetObject", Reply(200, TestData(kMiB)));
  const Outcome outcome = OutcomeOf([&] { Get("key", 2, 4); });
  EXPECT_EQ(outcome.status, CHR_E_IO);
  EXPECT_THAT(outcome.message, HasSubstr("HTTP 200: the server ignored the Range header"));
}

TEST_F(IncompleteResponse, IgnoredIfMatchDoesNotMixVersions) {
  Open({{"read_bytes", "64KiB"}});
  Put("key", TestData(100'000));
  bucket_.Script("GetObject", Reply(206, TestData(65536), {"Content-Range: bytes 1-65536/100024", "ETag: \"old\""}));
  EXPECT_EQ(OutcomeOf([&] { Get("key", 1, 70'000); }).status, CHR_E_BUSY);
}

TEST_F(IncompleteResponse, ObjectThatLooksLikeAnErrorIsData) {
  Open();
  const std::string data = "<Error><Code>InternalError</Code></Error>";
  Put("key", data);
  EXPECT_EQ(Get("key"), data);
}

}  // namespace
}  // namespace chronik_snapshot_s3
