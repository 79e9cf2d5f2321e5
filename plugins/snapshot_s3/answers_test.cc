// SPDX-License-Identifier: Apache-2.0
// Goal: no answer is taken for success unless it is S3's. Method: a server that says what the test wants.
// tests/sinks has real ones.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <functional>
#include <thread>

#include <chronik/sdk/testing/fake_host.h>

#include "plugins/snapshot_s3/options.h"
#include "plugins/snapshot_s3/s3_client.h"

namespace chronik_snapshot_s3 {
namespace {

// Answers one request a connection; the requests are small.
class Server {
 public:
  using Answer = std::function<std::string(const std::string& request)>;  // from the status code on

  explicit Server(Answer answer) : answer_(std::move(answer)), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_, 16), 0);
    EXPECT_EQ(::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this] { Run(); });
  }
  ~Server() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }
  const std::string& url() const { return url_; }

 private:
  void Run() {
    for (int client = 0; (client = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(client)) {
      char request[16384];
      const ssize_t got = ::recv(client, request, sizeof request, 0);
      const std::string said = "HTTP/1.1 " + answer_(std::string(request, got > 0 ? static_cast<size_t>(got) : 0));
      static_cast<void>(::send(client, said.data(), said.size(), MSG_NOSIGNAL));
      ::shutdown(client, SHUT_WR);
      while (::recv(client, request, sizeof request, 0) > 0) {
      }
    }
  }

  const Answer answer_;
  const int listener_;
  std::string url_;
  std::thread thread_;
};

std::string Ok(const std::string& body) {
  return "200 OK\r\nDate: Sat, 31 Jan 2026 12:00:00 GMT\r\nConnection: close\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\n\r\n" + body;
}

class AnswersTest : public testing::Test {
 protected:
  AnswersTest() {
    ::setenv("AWS_ACCESS_KEY_ID", "a", 1);
    ::setenv("AWS_SECRET_ACCESS_KEY", "b", 1);
  }
  chr_status StatusOf(const std::function<void(S3Client&)>& call) {
    return chronik::sdk::Guard(nullptr, [&] { call(client_); });
  }

  std::function<std::string(const std::string&)> answer_;
  Server server_{[this](const std::string& request) { return answer_(request); }};
  chronik::sdk::testing::FakeHost fake_{
      {.option_table = kOptions, .options = {{"endpoint", server_.url()}, {"bucket", "snapshots"}}}};
  chronik::sdk::Host host_{fake_.raw()};
  S3Client client_{host_};
};

TEST_F(AnswersTest, AWebPageIsNoSuccess) {
  answer_ = [](const std::string&) { return Ok("<!doctype html><html><title>Console</title></html>"); };
  EXPECT_EQ(StatusOf([](S3Client& s3) { s3.Put("key", {}, {}); }), CHR_E_IO);
  EXPECT_EQ(StatusOf([](S3Client& s3) { s3.PutPart("key", "upload", 1, {}, {}); }), CHR_E_IO);
  EXPECT_EQ(StatusOf([](S3Client& s3) { s3.List("", [](const auto&) {}, {}); }), CHR_E_IO);
  EXPECT_EQ(StatusOf([](S3Client& s3) { s3.AbortAbandoned(std::chrono::hours(1), {}); }), CHR_E_IO);
}

TEST_F(AnswersTest, AListThatGoesOnSaysWhere) {
  answer_ = [](const std::string&) {
    return Ok("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>");
  };
  EXPECT_EQ(StatusOf([](S3Client& s3) { s3.List("", [](const auto&) {}, {}); }), CHR_E_IO);
}

TEST_F(AnswersTest, OnlyUploadsThatAreGoneCountAndAllPagesAreRead) {
  const auto upload = [](const std::string& id, const std::string& key = "c/partitions/2/chunk-1-1-7") {
    return "<Upload><Key>" + key + "</Key><UploadId>" + id +
           "</UploadId><Initiated>2020-01-01T00:00:00.000Z</Initiated></Upload>";
  };
  answer_ = [&](const std::string& request) -> std::string {
    if (request.starts_with("DELETE")) {
      const bool denied = request.find("uploadId=denied") != request.npos;
      return std::string(denied ? "403 Forbidden" : "204 No Content") + "\r\nConnection: close\r\n\r\n";
    }
    if (request.find("key-marker=k") == request.npos) {
      return Ok("<ListMultipartUploadsResult><IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker>" +
                upload("one") + upload("denied") + "</ListMultipartUploadsResult>");
    }
    return Ok("<ListMultipartUploadsResult>" + upload("two") + upload("foreign", "backups/database.tar") +
              "</ListMultipartUploadsResult>");
  };
  EXPECT_EQ(client_.AbortAbandoned(std::chrono::hours(1), {}), 2u);
}

TEST_F(AnswersTest, ABulkDeletionCountsOnlyIfTheServerHasDeletedEveryKey) {
  const std::vector<std::string> keys = {"a", "b"};
  for (const auto& [response, deleted] : std::vector<std::pair<std::string, bool>>{
           {Ok("<DeleteResult></DeleteResult>"), true},
           {Ok("<DeleteResult><Error><Key>b</Key><Code>AccessDenied</Code></Error></DeleteResult>"), false},
           {Ok("<html></html>"), false},
           {"501 Not Implemented\r\nConnection: close\r\n\r\n", false}}) {
    answer_ = [text = response](const std::string&) { return text; };
    EXPECT_EQ(client_.TryRemoveAll(keys, {}), deleted) << response;
  }
}

}  // namespace
}  // namespace chronik_snapshot_s3
