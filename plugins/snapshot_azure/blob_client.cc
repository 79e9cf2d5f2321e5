// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/blob_client.h"

#include <algorithm>
#include <format>
#include <utility>

#include "plugins/sink_common/credential_request.h"
#include "plugins/sink_common/response_body.h"
#include "plugins/sink_common/signing.h"
#include "plugins/sink_common/xml.h"
#include "plugins/snapshot_azure/blob_error.h"
#include "plugins/snapshot_azure/options.h"

namespace chronik_snapshot_azure {
namespace {

namespace common = chronik_sink_common;

using chronik::sdk::Error;
using common::ElementText;
using common::Failure;
using common::HttpResponse;

constexpr const char* kVersionHeader = "x-ms-version: 2021-08-06";

uint64_t HttpDateNs(const std::string& text) {
  return static_cast<uint64_t>(std::max<std::time_t>(::curl_getdate(text.c_str(), nullptr), 0)) * 1'000'000'000;
}

}  // namespace

BlobClient::BlobClient(const chronik::sdk::Host& host)
    : name_("azure://" + std::string(host.GetString("account")) + "/" + std::string(host.GetString("container"))),
      container_url_(ServiceUrl(host) + "/" + std::string(host.GetString("container"))),
      prefix_(host.GetString("prefix")),
      encryption_scope_(host.GetString("encryption_scope")),
      checksum_(common::ParseChecksumKind(host.GetString("checksum"))),
      authorizer_(host),
      connections_(host, host.DefineCounter("chronik_snapshot_azure_requests_total", "",
                                            "Requests to Azure Blob Storage, each try counted")),
      retrier_(host, host.DefineCounter("chronik_snapshot_azure_retries_total", "", "Tries after the first")) {}

common::Range BlobClient::Get(const std::string& key, uint64_t offset, std::span<std::byte> into,
                              const std::string& etag, const std::stop_token& stop) {
  Call call = NewCall("GetBlob", "GET", key, 206);
  common::RequestRange(offset, into, etag, &call.request);
  const std::string context = std::format("{}/{}{}: ", name_, prefix_, key);
  call.defect = [&](const HttpResponse& response) {
    // For a range that starts at the blob's end, Azurite responds with an empty 206 instead of 416.
    if (response.Header("content-range").ends_with(std::format("/{}", offset))) {
      throw Error(CHR_E_RANGE, std::format("{}the blob ends at {}", context, offset));
    }
    return common::RangeDefect(response, offset);
  };
  return common::ReceivedRange(Do(std::move(call), stop), etag, context);
}

void BlobClient::Put(const std::string& key, std::span<const std::byte> body, const std::stop_token& stop) {
  Call call = NewPut("PutBlob", key, body);
  call.request.headers.emplace_back("x-ms-blob-type: BlockBlob");
  Do(std::move(call), stop);
}

void BlobClient::PutBlock(const std::string& key, const std::string& id, std::span<const std::byte> body,
                          const std::stop_token& stop) {
  Call call = NewPut("PutBlock", key, body);
  call.request.query = {{"comp", "block"}, {"blockid", id}};
  Do(std::move(call), stop);
}

void BlobClient::PutBlockList(const std::string& key, const std::vector<std::string>& ids,
                              const std::stop_token& stop) {
  // "Latest" also finds committed blocks, so the request can be repeated after a lost response.
  std::string body = R"(<?xml version="1.0" encoding="utf-8"?><BlockList>)";
  for (const std::string& id : ids) body += "<Latest>" + id + "</Latest>";
  body += "</BlockList>";
  Call call = NewPut("PutBlockList", key, std::as_bytes(std::span(body)));
  call.request.query = {{"comp", "blocklist"}};
  Do(std::move(call), stop);
}

void BlobClient::Remove(const std::string& key, const std::stop_token& stop) {
  try {
    Do(NewCall("DeleteBlob", "DELETE", key, 202), stop);
  } catch (const Error& error) {
    if (error.status() != CHR_E_NOT_FOUND) throw;
  }
}

void BlobClient::List(const std::string& prefix, common::Listing* listing, const std::stop_token& stop) {
  const std::string wanted = prefix_ + prefix;
  Call call = NewCall("ListBlobs", "GET", "", 200);
  call.request.query = {{"restype", "container"}, {"comp", "list"}};
  if (!wanted.empty()) call.request.query["prefix"] = wanted;
  call.defect = [](const HttpResponse& response) { return common::DocumentDefect(response.text, true); };
  // Only the marker tells the end: Azure may return an empty page before it.
  do {
    const std::string page = Do(call, stop).text;
    if (common::RootElement(page) != "EnumerationResults" || !common::IsWellFormed(page)) {
      throw Error(CHR_E_IO, name_ + ": ListBlobs: the response is no listing; is the endpoint a blob service?");
    }
    common::ForEachElement(page, "Blob", [&](pugi::xml_node blob) {
      const std::string name = ElementText(blob, "Name");
      if (!name.starts_with(wanted)) return;
      listing->Add({name.substr(prefix_.size()), common::NumberOf(ElementText(blob, "Content-Length")),
                    HttpDateNs(ElementText(blob, "Last-Modified"))});
    });
    call.request.query["marker"] = ElementText(page, "NextMarker");
  } while (!call.request.query["marker"].empty());
}

BlobClient::Call BlobClient::NewCall(const char* operation, const char* method, const std::string& key,
                                     int success) const {
  Call call{.operation = operation, .key = key, .success = success};
  call.request.method = method;
  call.request.url = key.empty() ? container_url_ : container_url_ + "/" + prefix_ + key;
  call.request.headers = {kVersionHeader};
  return call;
}

BlobClient::Call BlobClient::NewPut(const char* operation, const std::string& key,
                                    std::span<const std::byte> body) const {
  Call call = NewCall(operation, "PUT", key, 201);
  call.request.body = body;
  std::vector<std::string>& headers = call.request.headers;
  headers.emplace_back("Content-Type: application/octet-stream");
  if (checksum_ != common::ChecksumKind::kNone) {
    headers.push_back(common::ChecksumHeaderName(checksum_) + ": " + common::ComputeChecksum(checksum_, body));
  }
  if (!encryption_scope_.empty()) headers.push_back("x-ms-encryption-scope: " + encryption_scope_);
  return call;
}

HttpResponse BlobClient::Do(Call call, const std::stop_token& stop) {
  HttpResponse response;
  const auto attempt = [&] {
    std::optional<Failure> failure = Attempt(call, stop, &response);
    if (!failure) return failure;
    // The key comes last, because the host truncates long messages.
    failure->text = std::format("{}: {}: {}", name_, call.operation, failure->text);
    if (!call.key.empty()) failure->text += std::format(" ({}{})", prefix_, call.key);
    return failure;
  };
  retrier_.Run(attempt, stop);
  return response;
}

std::optional<Failure> BlobClient::Attempt(Call& call, const std::stop_token& stop, HttpResponse* response) {
  common::HttpRequest request = call.request;
  request.headers.push_back("x-ms-date: " + common::HttpDateNow());
  Authorizer::Grant grant;
  try {
    grant = authorizer_.Authorize(&request, stop);
  } catch (const common::ServiceUpdating& error) {
    return Failure{true, error.status(), error.what(), common::ServiceUpdating::kRetryTime};
  } catch (const Error& error) {
    return Failure{error.status() == CHR_E_IO || error.status() == CHR_E_TIMEOUT, error.status(), error.what()};
  }
  *response = connections_.Send(request, stop);
  if (response->status == call.success) {
    const std::string defect = call.defect ? call.defect(*response) : "";
    if (defect.empty()) return std::nullopt;
    return Failure{true, CHR_E_IO, defect};
  }
  Failure failure = BlobFailure(*response, grant);
  if (response->status / 100 == 2) {
    failure.text += std::format(" instead of {}; is the endpoint a blob service?", call.success);
  }
  const bool unauthenticated = response->status == 401 || response->Header("x-ms-error-code") == "AuthenticationFailed";
  if (unauthenticated && authorizer_.Invalidate(grant)) failure.retry = !std::exchange(call.token_rejected, true);
  return failure;
}

}  // namespace chronik_snapshot_azure
