// SPDX-License-Identifier: Apache-2.0
#include "plugins/registry/http_client.h"

#include <chronik/sdk/http_policy.h>
#include <json/reader.h>
#include <json/writer.h>

#include <algorithm>
#include <format>
#include <sstream>

namespace chronik_registry {
namespace {

using chronik::sdk::Error;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr size_t kBodyBytesMax = 8 << 20;
constexpr size_t kQuotedBytesMax = 200;
// No further server is tried after this time, so that the first report comes within the 10 s of DI-4.
constexpr std::chrono::seconds kFailoverTime{3};

std::vector<std::string> ParseServers(std::string_view text) {
  std::vector<std::string> servers;
  std::istringstream list{std::string(text)};
  for (std::string server; std::getline(list, server, ',');) {
    std::erase(server, ' ');
    if (server.ends_with('/')) server.pop_back();
    if (server.find("://") == server.npos) server.insert(0, "http://");
    const std::string address = server.substr(server.find("://") + 3);
    const bool http = server.starts_with("http://") || server.starts_with("https://");
    if (!http || address.empty() || address.find_first_of("/@?#") != address.npos)
      throw Error(CHR_E_CONFIG,
                  std::format("endpoints: entry {} is not http://host:port or https://host:port", servers.size() + 1));
    servers.push_back(server);
  }
  if (servers.empty()) throw Error(CHR_E_CONFIG, "endpoints: name at least one server, as in http://host:port");
  return servers;
}

CURLM* NewMultiHandle() {
  chronik::sdk::InitializeCurl();
  CURLM* const multi = chronik::sdk::NewCurlMulti();
  if (multi == nullptr) throw Error(CHR_E_INTERNAL, "libcurl cannot be initialized");
  return multi;
}

}  // namespace

void HttpResponse::Check() const {
  if (status == 200) return;
  std::string quoted = body.substr(0, kQuotedBytesMax);
  std::ranges::replace_if(quoted, [](char c) { return c < ' ' || c > '~'; }, ' ');
  throw Error(CHR_E_IO, std::format("HTTP status {}: {}", status, quoted));
}

Json::Value HttpResponse::Parse() const {
  Check();
  Json::Value json;
  const std::unique_ptr<Json::CharReader> reader(Json::CharReaderBuilder().newCharReader());
  if (!reader->parse(body.data(), body.data() + body.size(), &json, nullptr))
    throw Error(CHR_E_CORRUPT, "the response is not JSON");
  return json;
}

HttpClient::HttpClient(const chronik::sdk::Host& host, Cancelled cancelled)
    : cancelled_(std::move(cancelled)),
      servers_(ParseServers(host.GetString("endpoints"))),
      timeout_(std::chrono::duration_cast<milliseconds>(std::chrono::nanoseconds(host.GetInt("timeout")))),
      tls_({std::string(host.GetString("tls_cert_file")), std::string(host.GetString("tls_key_file")),
            std::string(host.GetString("tls_key_password_file")), std::string(host.GetString("tls_ca_file"))}),
      multi_(NewMultiHandle(), &curl_multi_cleanup) {
  const bool has_files = std::ranges::any_of(tls_.files().Paths(), [](const auto& file) { return !file.empty(); });
  for (const std::string& server : servers_) {
    if (has_files && !server.starts_with("https://"))
      throw Error(CHR_E_CONFIG, "endpoints: " + server + " would ignore the tls_ options; write https://");
  }
}

// A server that is cut off from its peers answers 500 or 503. The last answer goes to the caller, who may know better.
HttpResponse HttpClient::Send(const HttpRequest& request) {
  const auto deadline = steady_clock::now() + kFailoverTime;
  for (size_t tried = 1;; ++tried) {
    const auto go_on = [&] {
      current_ = (current_ + 1) % servers_.size();
      return tried < servers_.size() && steady_clock::now() < deadline;
    };
    try {
      HttpResponse response = SendTo(servers_[current_], request);
      if (!chronik::sdk::IsRetriableHttpStatus(response.status, chronik::sdk::ServerErrors::kAll) || !go_on())
        return response;
    } catch (const Error& error) {
      if (error.status() == CHR_E_CLOSED || !go_on()) throw;
    }
  }
}

HttpResponse HttpClient::SendTo(const std::string& server, const HttpRequest& request) {
  const std::string body = Json::writeString(Json::StreamWriterBuilder(), request.body);
  chronik::sdk::HttpHeaders header;
  if (!request.header.empty()) header.Add(request.header);
  HttpResponse response;
  chronik::sdk::CurlTransfer transfer(server + request.target);
  transfer.CollectBody(&response.body, kBodyBytesMax);
  transfer.Set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (!request.body.isNull()) transfer.Set(CURLOPT_POSTFIELDS, body.c_str());
  transfer.Set(CURLOPT_HTTPHEADER, header.get());
  chronik::sdk::HttpPolicy{.timeout = timeout_ + request.wait, .connect_timeout = timeout_}.Apply(transfer, server);
  tls_.Apply(transfer.get());
  const CURLcode code = Perform(transfer.get(), request, response);
  response.status = transfer.status();
  response.headers = transfer.ResponseHeaders();
  if (code == CURLE_ABORTED_BY_CALLBACK) throw Error(CHR_E_CLOSED, "the request was cancelled");
  const bool poll_ended = code == CURLE_OPERATION_TIMEDOUT && request.wait.count() > 0 && response.status != 0;
  if (code != CURLE_OK && !poll_ended) throw Error(CHR_E_IO, server + ": " + curl_easy_strerror(code));
  if (response.status == 503) throw Error(CHR_E_IO, server + " is unavailable");  // cut off from its peers
  return response;
}

CURLcode HttpClient::Perform(CURL* transfer, const HttpRequest& request, const HttpResponse& response) {
  constexpr int kPollMs = 1000;
  if (curl_multi_add_handle(multi_.get(), transfer) != CURLM_OK) return CURLE_OUT_OF_MEMORY;
  CURLcode code = CURLE_ABORTED_BY_CALLBACK;
  for (int count = 0; !cancelled_(request); curl_multi_poll(multi_.get(), nullptr, 0, kPollMs, nullptr)) {
    curl_multi_perform(multi_.get(), &count);
    const CURLMsg* const done = curl_multi_info_read(multi_.get(), &count);
    const bool enough = !request.until.empty() && response.body.find(request.until) != std::string::npos;
    if (done == nullptr && !enough) continue;
    code = done != nullptr ? done->data.result : CURLE_OK;
    break;
  }
  curl_multi_remove_handle(multi_.get(), transfer);
  return code;
}

}  // namespace chronik_registry
