// SPDX-License-Identifier: Apache-2.0
// The SDK's policy for HTTP clients, against servers on loopback.
#include <chronik/sdk/http_policy.h>
#include <chronik/sdk/testing/reserved_port.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <latch>

#include "plugins/snapshot_s3/mock_server.h"

namespace chronik::sdk {
namespace {

using chronik_snapshot_s3::MockRequest;
using chronik_snapshot_s3::MockServer;
using chronik_snapshot_s3::Reply;

void ClearProxyVariables() {
  for (const char* name :
       {"http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY", "no_proxy", "NO_PROXY"})
    ::unsetenv(name);
}

CURLcode Get(const HttpPolicy& policy, const std::string& url, const HttpHeaders& headers = {}) {
  std::string body;
  CurlTransfer transfer(url);
  transfer.CollectBody(&body, 1024);
  transfer.Set(CURLOPT_HTTPHEADER, headers.get());
  policy.Apply(transfer, url);
  return curl_easy_perform(transfer.get());
}

TEST(HttpProxy, IsUsedAsThePolicyAndTheEnvironmentSay) {
  struct Row {
    ProxyUse use;
    const char* scheme;
    const char* variable;
    const char* no_proxy;
    bool proxied;
  };
  constexpr Row kRows[] = {
      {ProxyUse::kNever, "http", "http_proxy", "", false},
      {ProxyUse::kNever, "https", "https_proxy", "", false},
      {ProxyUse::kNever, "https", "all_proxy", "", false},
      {ProxyUse::kForHttps, "http", "http_proxy", "", false},
      {ProxyUse::kForHttps, "HTTP", "all_proxy", "", false},
      {ProxyUse::kForHttps, "https", "https_proxy", "", true},
      {ProxyUse::kForHttps, "HTTPS", "HTTPS_PROXY", "", true},
      {ProxyUse::kForHttps, "https", "https_proxy", "127.0.0.1", false},
      {ProxyUse::kAlways, "http", "http_proxy", "", true},
      {ProxyUse::kAlways, "http", "HTTP_PROXY", "", false},
      {ProxyUse::kAlways, "http", "all_proxy", "example.org", true},
      {ProxyUse::kAlways, "http", "http_proxy", "*", false},
      {ProxyUse::kAlways, "https", "http_proxy", "", false},
      {ProxyUse::kAlways, "https", "https_proxy", "", true},
  };
  const std::string closed = "://127.0.0.1:" + std::to_string(testing::ReservePort());
  for (const Row& row : kRows) {
    SCOPED_TRACE(&row - kRows);
    const MockServer proxy([](const MockRequest&) { return Reply(502); });
    ClearProxyVariables();
    ::setenv(row.variable, proxy.url().c_str(), 1);
    ::setenv("no_proxy", row.no_proxy, 1);
    const CURLcode code = Get({.proxy = row.use}, row.scheme + closed);
    // A refused tunnel has this code too in newer versions of libcurl, so only the proxy can tell.
    EXPECT_TRUE(row.proxied || code == CURLE_COULDNT_CONNECT) << code;
    EXPECT_EQ(proxy.requests().size(), row.proxied ? 1U : 0U);
  }
  ClearProxyVariables();
}

TEST(HttpLimits, EachEndsTheWaitForASilentServer) {
  const std::atomic<bool> interrupted = true;
  const std::pair<HttpPolicy, CURLcode> rows[] = {
      {{.timeout = std::chrono::milliseconds(50)}, CURLE_OPERATION_TIMEDOUT},
      {{.stall_timeout = std::chrono::seconds(1)}, CURLE_OPERATION_TIMEDOUT},
      {{.interrupted = &interrupted}, CURLE_ABORTED_BY_CALLBACK},
  };
  for (const auto& [policy, code] : rows) {
    std::latch ended(1);
    const MockServer server([&](const MockRequest&) {
      ended.wait();
      return Reply(200);
    });
    EXPECT_EQ(Get(policy, server.url()), code);
    ended.count_down();
  }
}

TEST(HttpStatus, IsRetriableIfAnotherAttemptMaySucceed) {
  struct Row {
    long status;
    bool temporary;
    bool all;
  };
  constexpr Row kRows[] = {{200, false, false}, {307, false, false}, {400, false, false}, {401, false, false},
                           {404, false, false}, {408, true, true},   {429, true, true},   {500, true, true},
                           {501, false, true},  {502, true, true},   {503, true, true},   {504, true, true},
                           {507, false, true}};
  for (const Row& row : kRows) {
    EXPECT_EQ(IsRetriableHttpStatus(row.status, ServerErrors::kTemporary), row.temporary) << row.status;
    EXPECT_EQ(IsRetriableHttpStatus(row.status, ServerErrors::kAll), row.all) << row.status;
  }
}

TEST(HttpToken, IsSentButNotAfterARedirect) {
  const MockServer other([](const MockRequest&) { return Reply(200); });
  const MockServer server([&](const MockRequest&) { return Reply(307, "", {"Location: " + other.url()}); });
  HttpHeaders headers;
  headers.Add("Accept: text/plain");
  headers.Add("Authorization: Bearer abc");
  EXPECT_EQ(Get({}, server.url(), headers), CURLE_OK);
  EXPECT_EQ(server.requests().at(0).Header("accept"), "text/plain");
  EXPECT_EQ(server.requests().at(0).Header("authorization"), "Bearer abc");
  EXPECT_EQ(other.connections(), 0U);
}

TEST(HttpToken, WithALineBreakIsRefusedAndNotQuoted) {
  for (const char* header : {"Authorization: abc\n", "Authorization: abc\rdef"}) {
    try {
      HttpHeaders().Add(header);
      ADD_FAILURE() << header;
    } catch (const Error& error) {
      EXPECT_STREQ(error.what(), "the value of the header Authorization contains a line break");
    }
  }
}

}  // namespace
}  // namespace chronik::sdk
