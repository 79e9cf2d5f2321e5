// SPDX-License-Identifier: Apache-2.0
// A bucket in memory for tests: enough of S3 to store and read objects, with scripted responses for failures.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "plugins/snapshot_s3/mock_server.h"

namespace chronik_snapshot_s3 {

class MockBucket {
 public:
  // Handles the next request of `operation`, such as "UploadPart", with `handler`. Scripts of one operation queue up.
  void Script(const std::string& operation, MockServer::Handler handler);
  void Script(const std::string& operation, const MockResponse& response);
  // Executes a request as S3 would, ignoring the scripts.
  MockResponse Execute(const MockRequest& request);

  std::vector<MockRequest> Requests(const std::string& operation) const;
  // Returns the stored bytes, trailer included, or an empty string.
  std::string Object(const std::string& path) const;
  const MockServer& server() const { return server_; }

 private:
  MockResponse Handle(const MockRequest& request);
  MockResponse ReadRange(const MockRequest& request) const;
  MockResponse Complete(const MockRequest& request);

  mutable std::mutex mutex_;
  std::map<std::string, std::deque<MockServer::Handler>> scripts_;
  std::map<std::string, std::string> objects_;  // by path
  std::map<size_t, std::string> parts_;         // by number; there is one upload at a time
  // Declared last because its threads use the members above.
  MockServer server_{[this](const MockRequest& request) { return Handle(request); }};
};

}  // namespace chronik_snapshot_s3
