// SPDX-License-Identifier: Apache-2.0
// An HTTP/1.1 server on loopback for tests. It keeps connections open and records every request.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace chronik_snapshot_s3 {

struct MockRequest {
  std::string method;
  std::string path;
  std::string query;                           // without the '?'
  std::map<std::string, std::string> headers;  // names in lower case
  std::string body;

  // Returns an empty string if the header is absent.
  std::string Header(const std::string& name) const;
};

struct MockResponse {
  std::string bytes;   // from the status line on
  bool close = false;  // closes the connection after the bytes
};

// Builds a response with a Content-Length.
MockResponse Reply(int status, const std::string& body = "", const std::vector<std::string>& headers = {});
// Builds a response that ends with the connection, so that HTTP alone cannot tell whether the body is complete.
MockResponse ReplyAndClose(int status, const std::string& body, const std::vector<std::string>& headers = {});
// Builds an S3 error document. `more` holds further elements.
MockResponse ErrorReply(int status, const std::string& code, const std::string& message = "",
                        const std::string& more = "");

class MockServer {
 public:
  // Runs on the connection's thread, so calls may overlap.
  using Handler = std::function<MockResponse(const MockRequest&)>;

  explicit MockServer(Handler handler);
  ~MockServer();
  MockServer(const MockServer&) = delete;
  MockServer& operator=(const MockServer&) = delete;

  const std::string& authority() const { return authority_; }  // "127.0.0.1:port"
  std::string url() const { return "http://" + authority_; }
  std::vector<MockRequest> requests() const;
  size_t connections() const;

 private:
  void Accept();
  void Serve(int socket);

  const Handler handler_;
  const int listener_;
  std::string authority_;
  mutable std::mutex mutex_;
  std::vector<MockRequest> requests_;
  std::vector<int> sockets_;
  std::vector<std::thread> threads_;
  std::thread acceptor_;
};

}  // namespace chronik_snapshot_s3
