// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/s3_client.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include <chronik/sdk/aws.h>

#include "plugins/sink_common/options.h"
#include "plugins/sink_common/redaction.h"
#include "plugins/sink_common/response_body.h"
#include "plugins/sink_common/service_response.h"
#include "plugins/sink_common/xml.h"
#include "plugins/snapshot_s3/bucket_location.h"
#include "plugins/snapshot_s3/credential_options.h"
#include "plugins/snapshot_s3/google_identity_provider.h"
#include "plugins/snapshot_s3/signature.h"

namespace chronik_snapshot_s3 {
namespace {

using chronik::sdk::Error;
using chronik::sdk::Host;
using std::chrono::milliseconds;

constexpr milliseconds kAbortDeadline(2000);
constexpr int kRedirectsMax = 5;

// "2026-01-31T12:00:00.000Z" in seconds since 1970; 0 if it is no time.
uint64_t SecondsOf(const std::string& iso) {
  return chronik::sdk::ParseAwsExpirationNs(iso).value_or(0) / 1'000'000'000;
}

std::string BaseUrl(const Host& host) {
  std::string endpoint(host.GetString("endpoint"));
  while (endpoint.ends_with('/')) endpoint.pop_back();
  const std::string bucket(host.GetString("bucket"));
  if (host.GetString("addressing") == "path") return endpoint + "/" + bucket + "/";
  const size_t host_name = endpoint.find("://") + 3;
  return endpoint.substr(0, host_name) + bucket + "." + endpoint.substr(host_name) + "/";
}

RedirectPolicy RedirectPolicyOf(const Host& host) {
  return {std::string(host.GetString("endpoint")), std::string(host.GetString("bucket")),
          host.GetString("redirect_hosts")};
}

// The second code is MinIO's, for an x-amz-checksum header.
bool IsChecksumMismatch(const std::string& code) {
  return code == "BadDigest" || code == "XAmzContentChecksumMismatch";
}

// Other programs may share the bucket, and even the prefix. The names are those of kernel/archive/FORMAT.md.
bool IsArchiveKey(const std::string& key) {
  return std::ranges::any_of(
      std::array{"*/partitions/[0-9]*/chunk-[0-9]*-[0-9]*-[0-9]*", "*/partitions/[0-9]*/manifest-[0-9]*-[0-9]*",
                 "*/metadata/image-[0-9]*-[0-9]*"},
      [&key](const char* pattern) { return ::fnmatch(pattern, key.c_str(), FNM_PATHNAME) == 0; });
}

bool IsTruncated(const HttpResponse& page) { return ElementText(page.text, "IsTruncated") == "true"; }

chr_status StatusOf(long http, const std::string& code) {  // NOLINT: curl's type
  if (code == "NoSuchBucket" || code == "PermanentRedirect" || code == "AuthorizationHeaderMalformed") {
    return CHR_E_CONFIG;
  }
  if (code == "QuotaExceeded" || code == "XMinioStorageFull" || http == 507) return CHR_E_NO_SPACE;
  switch (http) {
    case 401:
    case 403: return CHR_E_DENIED;
    case 404: return CHR_E_NOT_FOUND;
    case 412: return CHR_E_BUSY;
    case 416: return CHR_E_RANGE;
    case 501: return CHR_E_UNSUPPORTED;
    default: return CHR_E_IO;
  }
}

}  // namespace

S3Client::S3Client(const Host& host)
    : host_(host),
      bucket_(host.GetString("bucket")),
      prefix_(host.GetString("prefix")),
      region_(host.GetString("region")),
      base_url_(BaseUrl(host)),
      google_identity_(GoogleIdentityProvider::IsSelected(host)),
      checksum_(ParseChecksumKind(host.GetString("checksum"))),
      redirects_(RedirectPolicyOf(host)),
      credentials_(host),
      connections_(host,
                   host.DefineCounter("chronik_snapshot_s3_requests_total", "", "Requests to S3, each try counted")),
      retrier_(host, host.DefineCounter("chronik_snapshot_s3_retries_total", "", "Tries after the first")) {}

void S3Client::Validate(const Host& host) {
  std::string_view endpoint = host.GetString("endpoint");
  if (endpoint.ends_with('/')) endpoint.remove_suffix(1);
  const size_t scheme = endpoint.find("://");
  const bool http = endpoint.starts_with("http://") || endpoint.starts_with("https://");
  if (!http || endpoint.size() == scheme + 3 || endpoint.substr(scheme + 3).find_first_of("/?#@ ") != endpoint.npos) {
    throw Error(CHR_E_CONFIG,
                "endpoint: " + QuoteUrl(endpoint) + " is not http:// or https:// with a host and perhaps a port");
  }
  const std::string_view bucket = host.GetString("bucket");
  // Google Cloud Storage allows underscores, and longer names if they have dots.
  const size_t bucket_max = bucket.find('.') == bucket.npos ? 63 : 222;
  if (bucket.size() < 3 || bucket.size() > bucket_max ||
      bucket.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") != bucket.npos) {
    throw Error(CHR_E_CONFIG, "bucket: " + QuoteUrl(bucket) + " must be 3 to " + std::to_string(bucket_max) +
                                  " characters of a-z, 0-9 and '._-'");
  }
  chronik_sink_common::ValidatePrefix(host.GetString("prefix"));
  const std::string_view kms_key = host.GetString("kms_key_id");
  if (!kms_key.empty() && host.GetString("encryption") != "kms")
    throw Error(CHR_E_CONFIG, "kms_key_id: needs encryption = \"kms\"");
  if (std::ranges::any_of(kms_key, [](char c) { return c <= ' ' || c > '~'; }))
    throw Error(CHR_E_CONFIG, "kms_key_id: has a space, or a character that is not printable ASCII");
  static_cast<void>(RedirectPolicyOf(host));
  ValidateCredentialOptions(host);
  if (host.GetString("credentials") == "file" && host.GetString("credentials_file").empty()) {
    throw Error(CHR_E_CONFIG, "credentials_file: required where credentials = \"file\"");
  }
}

S3Client::Call S3Client::NewCall(const char* method, const std::string& key, const char* what) const {
  Call call{.request = {}, .key = key, .what = what};
  call.request.method = method;
  call.request.url = base_url_ + (key.empty() ? "" : prefix_ + key);
  return call;
}

std::string S3Client::SetContent(Call& call, std::span<const std::byte> body) const {
  call.request.body = body;
  std::string checksum = ComputeChecksum(checksum_, body);
  if (!checksum.empty()) call.request.headers.push_back(ChecksumHeaderName(checksum_) + ": " + checksum);
  return checksum;
}

void S3Client::AskForEncryption(Call& call) const {
  const std::string_view kind = host_.GetString("encryption");
  if (kind == "bucket_default") return;
  if (google_identity_) {
    call.request.headers.push_back("x-goog-encryption-kms-key-name: " + std::string(host_.GetString("kms_key_id")));
    return;
  }
  call.request.headers.push_back(std::string("x-amz-server-side-encryption: ") +
                                 (kind == "kms" ? "aws:kms" : "AES256"));
  if (const std::string key(host_.GetString("kms_key_id")); !key.empty())
    call.request.headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: " + key);
}

HttpResponse S3Client::Send(HttpRequest request, const Credentials& credentials, const std::stop_token& stop,
                            milliseconds deadline) {
  if (request.HasBody()) request.headers.emplace_back("Content-Type: application/octet-stream");
  if (google_identity_) {
    request.headers.push_back("Date: " + chronik_sink_common::HttpDateNow());
    request.headers.push_back("Authorization: Bearer " + credentials.session_token);
    request.proxy = chronik::sdk::ProxyUse::kForHttps;
  } else {
    SignV4(credentials, region_, std::time(nullptr), &request);
  }
  return connections_.Send(request, stop, deadline);
}

HttpResponse S3Client::Try(const Call& call, const Credentials& credentials, const std::stop_token& stop,
                           milliseconds deadline) {
  HttpRequest request = call.request;
  for (int redirects = 0;; ++redirects) {
    HttpResponse response = Send(request, credentials, stop, deadline);
    if (response.status != 307 && response.status != 308) return response;
    const std::string text = Describe(call) + "HTTP " + std::to_string(response.status);
    const std::optional<Url> target = ParseUrl(response.Header("location"), request.url);
    if (!target) throw Error(CHR_E_IO, text + " without a valid Location header");
    if (const std::string objection = redirects_.Objection(ParseUrl(request.url).value(), *target);
        !objection.empty()) {
      throw Error(CHR_E_CONFIG,
                  text + " to " + Redact(target->Origin(), credentials.Secrets()) + " rejected: " + objection);
    }
    if (redirects == kRedirectsMax) {
      throw Error(CHR_E_IO, text + ": more than " + std::to_string(kRedirectsMax) + " redirects");
    }
    // The request keeps its own query, because the signature needs its parameters one by one.
    request.url = target->Origin() + target->path;
  }
}

std::optional<S3Client::Failure> S3Client::Attempt(Call& call, const std::stop_token& stop, HttpResponse* response) {
  Credentials credentials;
  try {
    credentials = credentials_.Load(stop);
  } catch (const Error& e) {
    if (e.status() != CHR_E_IO && e.status() != CHR_E_TIMEOUT) throw;
    return Failure{true, e.status(), DescribeBucket(call) + e.what()};
  }
  *response = Try(call, credentials, stop);
  std::optional<Failure> failure = Judge(call, credentials, *response);
  if (google_identity_ && response->status == 401) {
    credentials_.Expire(credentials);
    const std::string details = Redact(ElementText(response->text, "Details"), credentials.Secrets());
    return Failure{!std::exchange(call.token_rejected, true), CHR_E_DENIED,
                   DescribeBucket(call) + "HTTP 401: the access token of google_identity is invalid or has expired" +
                       (details.empty() ? "" : ": " + details)};
  }
  const std::string code = failure ? ElementText(response->text, "Code") : "";
  if (code != "ExpiredToken" && code != "TokenRefreshRequired") return failure;
  const bool renewable = credentials_.Expire(credentials);
  return Failure{renewable, CHR_E_DENIED,
                 DescribeBucket(call) + "HTTP " + std::to_string(response->status) + " " + code +
                     (renewable ? ": the session token has expired, and the source of credentials has no valid one"
                                : ": the session token in the environment has expired; restart with new keys, or set "
                                  "credentials to a source that refreshes them")};
}

HttpResponse S3Client::Do(Call& call, const std::stop_token& stop) {
  HttpResponse response;
  const auto attempt = [&] {
    ++call.attempts;
    return Attempt(call, stop, &response);
  };
  retrier_.Run(attempt, stop);
  return response;
}

// What is wrong with an answer, if anything.
std::optional<S3Client::Failure> S3Client::Judge(const Call& call, const Credentials& credentials,
                                                 const HttpResponse& response) const {
  if (response.status == 0) {
    return Failure{true, response.timed_out ? CHR_E_TIMEOUT : CHR_E_IO,
                   Describe(call, Redact(response.failure, credentials.Secrets()))};
  }
  std::string defect;
  if (response.status >= 200 && response.status <= 299) {
    defect = call.range_offset ? RangeDefect(response, *call.range_offset)
                               : DocumentDefect(response.text, call.returns_document);
    if (defect.empty()) return std::nullopt;
  }
  const std::string code = ElementText(response.text, "Code");
  if (const std::string advice = BucketLocationAdvice(response, bucket_, region_); !advice.empty()) {
    return Failure{false, CHR_E_CONFIG,
                   DescribeBucket(call) + "HTTP " + std::to_string(response.status) +
                       Redact((code.empty() ? "" : " " + code) + ": " + advice, credentials.Secrets())};
  }
  std::string cause = "HTTP " + std::to_string(response.status);
  if (!code.empty()) {
    const std::string message = chronik_sink_common::ParseServiceError(response.text).message;
    cause += " " + Redact(code + ": " + message, credentials.Secrets());
  } else if (!defect.empty()) {
    cause += ": " + defect;
  }
  const std::string text = Describe(call, cause);
  if (const auto transient = chronik_sink_common::TransientStatus(response)) return Failure{true, *transient, text};
  if (!defect.empty() || code == "RequestTimeout" || code == "SlowDown" || IsChecksumMismatch(code)) {
    return Failure{true, CHR_E_IO, text};
  }
  return Failure{false, StatusOf(response.status, code), text};
}

std::string S3Client::Describe(const Call& call) const {
  return "s3://" + bucket_ + "/" + prefix_ + call.key + ": " + call.what + ": ";
}

std::string S3Client::Describe(const Call& call, const std::string& cause) const {
  return call.what + (": " + cause) + " (s3://" + bucket_ + "/" + prefix_ + call.key + ")";
}

std::string S3Client::DescribeBucket(const Call& call) const { return "s3://" + bucket_ + ": " + call.what + ": "; }

Error S3Client::NotS3(const Call& call, const std::string& lacks) const {
  return {CHR_E_IO, Describe(call) + "an answer without " + lacks + "; is the endpoint that of an S3 server?"};
}

std::string S3Client::TagOf(const Call& call, const HttpResponse& response) const {
  const auto etag = response.headers.find("etag");
  if (etag == response.headers.end() || etag->second.empty()) throw NotS3(call, "an ETag");
  return etag->second;
}

HttpResponse S3Client::GetPage(Call& call, const std::string& root, const std::string& marker,
                               const std::stop_token& stop) {
  call.returns_document = true;
  HttpResponse page = Do(call, stop);
  if (page.text.find("<" + root) == page.text.npos || !IsWellFormed(page.text)) throw NotS3(call, root);
  if (IsTruncated(page) && ElementText(page.text, marker).empty()) throw NotS3(call, marker);
  return page;
}

S3Client::Range S3Client::Get(const std::string& key, uint64_t offset, std::span<std::byte> into,
                              const std::string& etag, const std::stop_token& stop) {
  Call call = NewCall("GET", key, "GetObject");
  chronik_sink_common::RequestRange(offset, into, etag, &call.request);
  call.range_offset = offset;
  const HttpResponse response = Do(call, stop);
  return chronik_sink_common::ReceivedRange(response, etag, Describe(call));
}

void S3Client::Put(const std::string& key, std::span<const std::byte> body, const std::stop_token& stop) {
  Call call = NewCall("PUT", key, "PutObject");
  AskForEncryption(call);
  SetContent(call, body);
  TagOf(call, Do(call, stop));
}

void S3Client::Remove(const std::string& key, const std::stop_token& stop) {
  Call call = NewCall("DELETE", key, "DeleteObject");
  try {
    Do(call, stop);
  } catch (const Error& e) {
    if (e.status() != CHR_E_NOT_FOUND) throw;
  }
}

bool S3Client::TryRemoveAll(std::span<const std::string> keys, const std::stop_token& stop) {
  std::string body = "<Delete><Quiet>true</Quiet>";
  for (const std::string& key : keys) body += "<Object><Key>" + prefix_ + key + "</Key></Object>";
  body += "</Delete>";
  Call call = NewCall("POST", "", "DeleteObjects");
  call.request.query = {{"delete", ""}};
  call.returns_document = true;
  SetContent(call, std::as_bytes(std::span(body)));
  HttpResponse response;
  return !Attempt(call, stop, &response) && response.text.find("<DeleteResult") != std::string::npos &&
         response.text.find("<Error>") == std::string::npos;
}

void S3Client::List(const std::string& prefix, const std::function<void(const Object&)>& each,
                    const std::stop_token& stop) {
  std::string token;
  do {
    Call call = NewCall("GET", "", "ListObjectsV2");
    call.request.query = {{"list-type", "2"}, {"prefix", prefix_ + prefix}};
    if (!token.empty()) call.request.query["continuation-token"] = token;
    const HttpResponse page = GetPage(call, "ListBucketResult", "NextContinuationToken", stop);
    ForEachElement(page.text, "Contents", [&](pugi::xml_node contents) {
      std::string key = ElementText(contents, "Key");
      if (!key.starts_with(prefix_ + prefix)) return;
      each(Object{key.substr(prefix_.size()), NumberOf(ElementText(contents, "Size")),
                  SecondsOf(ElementText(contents, "LastModified")) * 1'000'000'000});
    });
    token = IsTruncated(page) ? ElementText(page.text, "NextContinuationToken") : "";
  } while (!token.empty());
}

std::string S3Client::BeginUpload(const std::string& key, const std::stop_token& stop) {
  Call call = NewCall("POST", key, "CreateMultipartUpload");
  AskForEncryption(call);
  call.request.query = {{"uploads", ""}};
  call.returns_document = true;
  // S3 accepts an x-amz-checksum header on a part only if the upload was created with that algorithm.
  if (checksum_ == ChecksumKind::kCrc32c) call.request.headers.emplace_back("x-amz-checksum-algorithm: CRC32C");
  std::string id = ElementText(Do(call, stop).text, "UploadId");
  if (id.empty()) throw Error(CHR_E_IO, "s3://" + bucket_ + "/" + prefix_ + key + ": an upload without an id");
  return id;
}

S3Client::Part S3Client::PutPart(const std::string& key, const std::string& upload, size_t number,
                                 std::span<const std::byte> body, const std::stop_token& stop) {
  Call call = NewCall("PUT", key, "UploadPart");
  call.request.query = {{"partNumber", std::to_string(number)}, {"uploadId", upload}};
  std::string checksum = SetContent(call, body);
  return {TagOf(call, Do(call, stop)), std::move(checksum)};
}

bool S3Client::CompleteUpload(const std::string& key, const std::string& upload, const std::vector<Part>& parts,
                              const std::stop_token& stop) {
  std::string body = "<CompleteMultipartUpload>";
  for (size_t i = 0; i < parts.size(); ++i) {
    body += "<Part><PartNumber>" + std::to_string(i + 1) + "</PartNumber><ETag>" + parts[i].etag + "</ETag>";
    if (checksum_ == ChecksumKind::kCrc32c) body += "<ChecksumCRC32C>" + parts[i].checksum + "</ChecksumCRC32C>";
    body += "</Part>";
  }
  body += "</CompleteMultipartUpload>";
  Call call = NewCall("POST", key, "CompleteMultipartUpload");
  call.request.query = {{"uploadId", upload}};
  call.request.body = std::as_bytes(std::span(body));
  call.returns_document = true;
  try {
    const HttpResponse response = Do(call, stop);
    if (!RootElement(response.text).starts_with("CompleteMultipartUpload") &&
        ElementText(response.text, "ETag").empty()) {
      throw NotS3(call, "CompleteMultipartUploadResult");
    }
    return true;
  } catch (const Error& e) {
    if (e.status() == CHR_E_NOT_FOUND && call.attempts > 1) return false;
    throw;
  }
}

bool S3Client::AbortUpload(const std::string& key, const std::string& upload) noexcept {
  bool gone = false;
  static_cast<void>(chronik::sdk::Guard(nullptr, [&] {
    Call call = NewCall("DELETE", key, "AbortMultipartUpload");
    call.request.query = {{"uploadId", upload}};
    const auto status = Try(call, credentials_.Load({}, kAbortDeadline), {}, kAbortDeadline).status;
    gone = (status >= 200 && status <= 299) || status == 404;
  }));
  return gone;
}

size_t S3Client::AbortAbandoned(std::chrono::seconds age, const std::stop_token& stop) {
  Call call = NewCall("GET", "", "ListMultipartUploads");
  call.request.query = {{"prefix", prefix_}, {"uploads", ""}};
  size_t aborted = 0;
  while (true) {
    const HttpResponse page = GetPage(call, "ListMultipartUploadsResult", "NextKeyMarker", stop);
    const auto date = page.headers.find("date");
    const auto now = date == page.headers.end() ? -1 : ::curl_getdate(date->second.c_str(), nullptr);
    if (now < 0) throw NotS3(call, "a date");
    ForEachElement(page.text, "Upload", [&](pugi::xml_node upload) {
      const std::string key = ElementText(upload, "Key");
      const uint64_t initiated = SecondsOf(ElementText(upload, "Initiated"));
      if (!key.starts_with(prefix_) || !IsArchiveKey(key.substr(prefix_.size())) || initiated == 0) return;
      if (initiated + static_cast<uint64_t>(age.count()) > static_cast<uint64_t>(now)) return;
      if (AbortUpload(key.substr(prefix_.size()), ElementText(upload, "UploadId"))) ++aborted;
    });
    if (!IsTruncated(page)) return aborted;
    call.request.query["key-marker"] = ElementText(page.text, "NextKeyMarker");
    call.request.query["upload-id-marker"] = ElementText(page.text, "NextUploadIdMarker");
    call.attempts = 0;
  }
}

}  // namespace chronik_snapshot_s3
