// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/mock_bucket.h"

#include <algorithm>
#include <format>

namespace chronik_snapshot_s3 {
namespace {

constexpr const char* kMockEtag = "ETag: \"etag\"";

std::string OperationOf(const MockRequest& request) {
  const bool in_upload = request.query.find("uploadId=") != std::string::npos;
  if (request.method == "PUT") return in_upload ? "UploadPart" : "PutObject";
  if (request.method == "POST") return in_upload ? "CompleteMultipartUpload" : "CreateMultipartUpload";
  if (request.method == "DELETE") return in_upload ? "AbortMultipartUpload" : "DeleteObject";
  if (request.query.empty()) return "GetObject";
  return request.query.ends_with("uploads=") ? "ListMultipartUploads" : "ListObjectsV2";
}

std::string Element(const std::string& name, const std::string& content) {
  return "<" + name + ">" + content + "</" + name + ">";
}

}  // namespace

void MockBucket::Script(const std::string& operation, MockServer::Handler handler) {
  const std::scoped_lock lock(mutex_);
  scripts_[operation].push_back(std::move(handler));
}

void MockBucket::Script(const std::string& operation, const MockResponse& response) {
  Script(operation, [response](const MockRequest&) { return response; });
}

std::vector<MockRequest> MockBucket::Requests(const std::string& operation) const {
  std::vector<MockRequest> requests = server_.requests();
  std::erase_if(requests, [&](const MockRequest& request) { return OperationOf(request) != operation; });
  return requests;
}

std::string MockBucket::Object(const std::string& path) const {
  const std::scoped_lock lock(mutex_);
  const auto found = objects_.find(path);
  return found == objects_.end() ? "" : found->second;
}

MockResponse MockBucket::Handle(const MockRequest& request) {
  MockServer::Handler script;
  {
    const std::scoped_lock lock(mutex_);
    auto& queue = scripts_[OperationOf(request)];
    if (!queue.empty()) {
      script = std::move(queue.front());
      queue.pop_front();
    }
  }
  return script ? script(request) : Execute(request);
}

MockResponse MockBucket::Execute(const MockRequest& request) {
  const std::string operation = OperationOf(request);
  const std::scoped_lock lock(mutex_);
  if (operation == "GetObject") return ReadRange(request);
  if (operation == "CompleteMultipartUpload") return Complete(request);
  if (operation == "PutObject") {
    objects_[request.path] = request.body;
    return Reply(200, "", {kMockEtag});
  }
  if (operation == "UploadPart") {
    parts_[std::stoul(request.query.substr(request.query.find('=') + 1))] = request.body;
    return Reply(200, "", {kMockEtag});
  }
  if (operation == "CreateMultipartUpload") {
    parts_.clear();
    return Reply(200, Element("InitiateMultipartUploadResult", Element("UploadId", "upload")));
  }
  if (operation == "ListMultipartUploads") return Reply(200, Element("ListMultipartUploadsResult", ""));
  if (operation == "ListObjectsV2") {
    std::string contents;
    for (const auto& [path, bytes] : objects_) {
      const std::string key = path.substr(request.path.size());
      contents += Element("Contents", Element("Key", key) + Element("Size", std::to_string(bytes.size())));
    }
    return Reply(200, Element("ListBucketResult", contents));
  }
  if (operation == "DeleteObject") objects_.erase(request.path);
  return Reply(204);
}

MockResponse MockBucket::ReadRange(const MockRequest& request) const {
  const auto found = objects_.find(request.path);
  if (found == objects_.end()) return ErrorReply(404, "NoSuchKey");
  const std::string& bytes = found->second;
  const std::string range = request.Header("range");  // "bytes=0-9"
  const size_t first = std::stoul(range.substr(range.find('=') + 1));
  if (first >= bytes.size()) return ErrorReply(416, "InvalidRange");
  const size_t last = std::min<size_t>(std::stoul(range.substr(range.find('-') + 1)), bytes.size() - 1);
  return Reply(206, bytes.substr(first, last - first + 1),
               {kMockEtag, std::format("Content-Range: bytes {}-{}/{}", first, last, bytes.size())});
}

MockResponse MockBucket::Complete(const MockRequest& request) {
  if (parts_.empty()) return ErrorReply(404, "NoSuchUpload");
  std::string& object = objects_[request.path];
  object.clear();
  for (const auto& [number, bytes] : parts_) object += bytes;
  parts_.clear();
  return Reply(200, Element("CompleteMultipartUploadResult", Element("ETag", "etag")));
}

}  // namespace chronik_snapshot_s3
