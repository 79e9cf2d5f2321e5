// SPDX-License-Identifier: Apache-2.0
// JSON over HTTP to one of several equal servers, by libcurl. One thread sends; another may cancel.
#pragma once

#include <curl/curl.h>
#include <json/value.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <chronik/sdk/curl_tls.h>
#include <chronik/sdk/host.h>

namespace chronik_registry {

struct HttpRequest {
  std::string method;
  std::string target;
  Json::Value body = {};
  std::string header = {};  // "Name: value", or empty
  // For a long poll: how long the server may keep silent, and a text whose arrival ends the response.
  std::chrono::seconds wait{0};
  std::string until = {};
};

struct HttpResponse {
  long status = 0;
  std::map<std::string, std::string> headers;  // names in lower case
  std::string body;

  // Throws Error unless the status is 200.
  void Check() const;
  // Likewise, and if the body is not JSON.
  Json::Value Parse() const;
};

class HttpClient {
 public:
  // Asked on the sending thread, at least after every Wake.
  using Cancelled = std::function<bool(const HttpRequest&)>;

  // Reads the options endpoints, timeout and tls_*. Throws Error(CHR_E_CONFIG).
  HttpClient(const chronik::sdk::Host& host, Cancelled cancelled);

  // Goes on to the next server if one is unreachable or fails. Throws Error if none answers, with CHR_E_CLOSED if
  // cancelled. A long poll whose time is up returns what has arrived.
  HttpResponse Send(const HttpRequest& request);
  // Any thread.
  void Wake() const { curl_multi_wakeup(multi_.get()); }

 private:
  HttpResponse SendTo(const std::string& server, const HttpRequest& request);
  CURLcode Perform(CURL* transfer, const HttpRequest& request, const HttpResponse& response);

  const Cancelled cancelled_;
  const std::vector<std::string> servers_;
  const std::chrono::milliseconds timeout_;
  chronik::sdk::CurlTls tls_;
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_;
  size_t current_ = 0;  // in servers_
};

}  // namespace chronik_registry
