// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/http_client.h"

#include <cstring>
#include <memory>

namespace chronik_sink_common {
namespace {

constexpr size_t kTextBytesMax = 16 << 20;
// libcurl's default of 16 KiB costs a system call for every 16 KiB of a large read.
constexpr long kReceiveBufferBytes = 256 << 10;  // NOLINT: curl's type
constexpr int kStopLookMs = 50;                  // how soon a stop is seen

}  // namespace

struct HttpClient::Transfer {
  chronik::sdk::CurlTransfer curl;
  std::span<std::byte> into;
  HttpResponse response;
  chronik::sdk::HttpHeaders headers = {};
  bool headers_complete = false;

  static size_t OnBody(char* data, size_t, size_t size, void* self) noexcept {
    auto& me = *static_cast<Transfer*>(self);
    const auto status = me.curl.status();
    if (me.into.empty() || status < 200 || status > 299) {
      if (me.response.text.size() + size > kTextBytesMax) return 0;
      try {
        me.response.text.append(data, size);
      } catch (const std::bad_alloc&) {
        return 0;
      }
      return size;
    }
    me.response.overflowed = status != 206 || size > me.into.size() - me.response.into_bytes;
    if (me.response.overflowed) return 0;
    std::memcpy(me.into.data() + me.response.into_bytes, data, size);
    me.response.into_bytes += size;
    return size;
  }

  static size_t OnHeader(char* data, size_t, size_t size, void* self) noexcept {
    auto& me = *static_cast<Transfer*>(self);
    const std::string_view line(data, size);
    if (line.starts_with("HTTP/")) me.headers_complete = false;
    if (line == "\r\n" || line == "\n") me.headers_complete = true;
    return size;
  }
};

std::string HttpRequest::EncodedQuery() const {
  std::string text;
  for (const auto& [name, value] : query) text += (text.empty() ? "" : "&") + name + "=" + PercentEncode(value);
  return text;
}

std::string HttpResponse::Header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

HttpClient::Settings HttpClient::SettingsOf(const chronik::sdk::Host& host) {
  return {.ca_file = std::string(host.GetString("ca_file")),
          .connect_timeout = std::chrono::milliseconds(host.GetInt("connect_timeout") / 1'000'000),
          .stall_timeout = std::chrono::seconds(host.GetInt("stall_timeout") / 1'000'000'000)};
}

HttpClient::HttpClient(const Settings& settings) : settings_(settings) {
  chronik::sdk::InitializeCurl();
  multi_ = chronik::sdk::NewCurlMulti();
  if (multi_ == nullptr) throw std::bad_alloc();
}

HttpClient::~HttpClient() { curl_multi_cleanup(multi_); }

HttpResponse HttpClient::Do(const HttpRequest& request, const std::stop_token& stop,
                            std::chrono::milliseconds deadline) {
  const std::string url = request.query.empty() ? request.url : request.url + "?" + request.EncodedQuery();
  Transfer transfer{.curl = chronik::sdk::CurlTransfer(url), .into = request.into, .response = {}};
  SetOptions(request, deadline, &transfer);
  const CURLcode code = Perform(transfer.curl.get(), stop);
  if (code == CURLE_OK && !transfer.headers_complete) {
    transfer.response.failure = "the response headers are cut off";  // libcurl 7.88 accepts that
  } else if (code == CURLE_OK || transfer.response.overflowed) {
    transfer.response.status = transfer.curl.status();
    transfer.response.headers = transfer.curl.ResponseHeaders();
  } else {
    transfer.response.failure = transfer.curl.Explain(code);
    transfer.response.timed_out = code == CURLE_OPERATION_TIMEDOUT;
  }
  return std::move(transfer.response);
}

void HttpClient::SetOptions(const HttpRequest& request, std::chrono::milliseconds deadline, Transfer* transfer) {
  for (const std::string& header : request.headers) transfer->headers.Add(header);
  chronik::sdk::CurlTransfer& curl = transfer->curl;
  curl.Set(CURLOPT_PATH_AS_IS, 1L);
  const chronik::sdk::HttpPolicy policy{.proxy = request.proxy,
                                        .timeout = deadline,
                                        .connect_timeout = settings_.connect_timeout,
                                        .stall_timeout = settings_.stall_timeout};
  policy.Apply(curl, request.url);
  if (!request.url.starts_with("http://")) tls_.Apply(curl.get());
  if (request.into.size() >= kReceiveBufferBytes) curl.Set(CURLOPT_BUFFERSIZE, kReceiveBufferBytes);
  curl.Set(CURLOPT_WRITEFUNCTION, &Transfer::OnBody);
  curl.Set(CURLOPT_WRITEDATA, transfer);
  curl.Set(CURLOPT_HEADERFUNCTION, &Transfer::OnHeader);
  curl.Set(CURLOPT_HEADERDATA, transfer);
  curl.Set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.HasBody()) {
    curl.Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    curl.Set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : reinterpret_cast<const char*>(request.body.data()));
  }
  curl.Set(CURLOPT_HTTPHEADER, transfer->headers.get());
}

CURLcode HttpClient::Perform(CURL* transfer, const std::stop_token& stop) {
  if (curl_multi_add_handle(multi_, transfer) != CURLM_OK) return CURLE_FAILED_INIT;
  CURLcode result = CURLE_ABORTED_BY_CALLBACK;
  for (int running = 1; running > 0 && !stop.stop_requested();) {
    if (curl_multi_perform(multi_, &running) != CURLM_OK) break;
    if (running > 0) curl_multi_poll(multi_, nullptr, 0, kStopLookMs, nullptr);
  }
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg == CURLMSG_DONE) result = message->data.result;
  }
  curl_multi_remove_handle(multi_, transfer);
  return result;
}

}  // namespace chronik_sink_common
