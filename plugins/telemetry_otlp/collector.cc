// SPDX-License-Identifier: Apache-2.0
#include "plugins/telemetry_otlp/collector.h"

#include <chronik/sdk/http_policy.h>
#include <chronik/sdk/secret_file.h>
#include <chronik/sdk/url.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <format>
#include <sstream>

#include "plugins/telemetry_otlp/export_request.h"
#include "plugins/telemetry_otlp/export_response.h"

namespace chronik_telemetry_otlp {
namespace {

std::string UrlOf(const sdk::Host& host) {
  const std::string endpoint(host.GetString("endpoint"));
  // Messages and `config show` print the endpoint.
  if (endpoint.find_first_of("@?#") != std::string::npos)
    throw sdk::Error(CHR_E_CONFIG, "endpoint has a user, a query or a fragment; put credentials into headers_file");
  const auto url = chronik::sdk::ParseUrl(endpoint);
  if (!url) throw sdk::Error(CHR_E_CONFIG, "endpoint = \"" + endpoint + "\" is not an http or https URL");
  if (!url->https && !host.GetString("tls_ca_file").empty())
    throw sdk::Error(CHR_E_CONFIG, "tls_ca_file is set, but endpoint = \"" + endpoint + "\" is not https");
  return url->Origin() + (url->path == "/" ? "/v1/metrics" : url->path);
}

bool IsHeader(const std::string& line) {
  const size_t colon = line.find(':');
  return colon > 0 && colon < line.size() - 1 && line.find_first_of(" \t=") > colon &&
         std::ranges::none_of(line, [](unsigned char c) { return c != '\t' && std::iscntrl(c) != 0; });
}

std::vector<std::string> ReadHeaders(const std::string& path) {
  std::vector<std::string> lines;
  if (!path.empty()) lines = sdk::FilledLines(sdk::ReadTextFile("headers_file", path));
  std::erase_if(lines, [](const std::string& line) { return line.starts_with('#'); });
  for (size_t i = 0; i < lines.size(); ++i) {
    if (!IsHeader(lines[i]))
      throw sdk::UnusableFile("headers_file", path, std::format("header {} is not 'Name: value'", i + 1));
  }
  return lines;
}

// A response may quote the request's credentials.
bool QuotesHeaders(std::string_view text, const std::vector<std::string>& headers) {
  for (const std::string& header : headers) {
    std::istringstream value(header.substr(header.find(':') + 1));
    for (std::string word; value >> word;) {
      if (text.find(word) != std::string_view::npos) return true;
    }
  }
  return false;
}

size_t KeepBeginning(const char* data, size_t /*one*/, size_t size, void* response) {
  constexpr size_t kResponseBytesMax = 64 << 10;
  std::string& kept = *static_cast<std::string*>(response);
  kept.append(data, std::min(size, kResponseBytesMax - kept.size()));
  return size;
}

bool IsSuccess(long status) { return status / 100 == 2; }

// OTLP forbids a retry after any other status, such as 408 or 500.
bool IsRetryable(long status) { return status == 429 || status == 502 || status == 503 || status == 504; }

std::chrono::seconds RetryAfterOf(const sdk::CurlTransfer& transfer) {
  constexpr curl_off_t kDaySeconds = 86400;
  curl_off_t seconds = 0;
  curl_easy_getinfo(transfer.get(), CURLINFO_RETRY_AFTER, &seconds);
  return std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, kDaySeconds));
}

}  // namespace

void Collector::Validate(sdk::Host& host) { UrlOf(host); }

Collector::Collector(sdk::Host& host)
    : host_(host),
      url_(UrlOf(host)),
      headers_file_(host.GetString("headers_file")),
      rejected_points_(host.DefineCounter("chronik_telemetry_otlp_rejected_points_total", "",
                                          "Data points that the collector rejected in a request that it took")),
      tls_({.ca_file = std::string(host.GetString("tls_ca_file"))}),
      transfer_(url_) {
  const std::chrono::milliseconds timeout(host.GetInt("timeout") / 1'000'000);
  sdk::HttpPolicy{.timeout = timeout, .interrupted = &interrupted_}.Apply(transfer_, url_);
  transfer_.Set(CURLOPT_WRITEFUNCTION, &KeepBeginning);
  transfer_.Set(CURLOPT_WRITEDATA, &response_);
}

void Collector::Start(sdk::NoSink /*sink*/) {
  ReadHeaders(headers_file_);
  tls_.Apply(transfer_.get());
}

void Collector::Deliver(sdk::ClientLabels labels, std::string_view otlp) {
  const sdk::ClientPush push{labels, otlp};
  DeliverMany({&push, 1});
}

void Collector::DeliverMany(std::span<const sdk::ClientPush> pushes) {
  constexpr long kBadRequest = 400;
  constexpr long kContentTooLarge = 413;
  const std::string request = ExportRequest(pushes);
  const std::vector<std::string> headers = ReadHeaders(headers_file_);
  const long status = Post(request, headers);
  if (IsSuccess(status)) return ReportPartialSuccess(headers);
  // A wrong endpoint also responds with 400, such as a TLS port to plain HTTP. A collector accepts an empty request.
  // A batch needs no such probe, because the host splits it.
  const bool bad_push =
      status == kContentTooLarge || (status == kBadRequest && (pushes.size() > 1 || IsSuccess(Post("", headers))));
  throw sdk::Error(bad_push ? CHR_E_INVALID : CHR_E_IO, std::format("{}: HTTP status {}", url_, status));
}

void Collector::ReportPartialSuccess(const std::vector<std::string>& own_headers) const {
  constexpr size_t kShownBytesMax = 300;
  const PartialSuccess partial = ReadPartialSuccess(response_);
  if (partial.rejected_points == 0 && partial.message.empty()) return;
  rejected_points_.Add(static_cast<double>(partial.rejected_points));
  const std::string_view reason = QuotesHeaders(partial.message, own_headers)
                                      ? "its message may quote headers_file, and is not shown"
                                      : partial.message.substr(0, kShownBytesMax);
  host_.Warn(std::format("{} rejected {} data points: {}", url_, partial.rejected_points, reason));
}

long Collector::Post(const std::string& body, const std::vector<std::string>& own_headers) {
  if (interrupted_) throw sdk::Error(CHR_E_IO, url_ + ": the node is stopping");
  sdk::HttpHeaders headers;
  headers.Add("Content-Type: application/x-protobuf");
  for (const std::string& header : own_headers) headers.Add(header);
  headers.Add("Expect:");  // saves libcurl's round trip before a large body
  response_.clear();
  tls_.Apply(transfer_.get());
  transfer_.Set(CURLOPT_HTTPHEADER, headers.get());
  transfer_.Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
  transfer_.Set(CURLOPT_POSTFIELDS, body.data());
  const CURLcode code = curl_easy_perform(transfer_.get());
  if (code != CURLE_OK) throw sdk::RetryLater(url_ + ": " + transfer_.Explain(code));
  const long status = transfer_.status();
  if (IsRetryable(status))
    throw sdk::RetryLater(std::format("{}: HTTP status {}", url_, status), RetryAfterOf(transfer_));
  return status;
}

}  // namespace chronik_telemetry_otlp
