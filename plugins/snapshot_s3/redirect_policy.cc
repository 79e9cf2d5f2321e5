// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/redirect_policy.h"

#include <algorithm>
#include <sstream>

#include <chronik/sdk/guard.h>

#include "plugins/sink_common/redaction.h"

namespace chronik_snapshot_s3 {
namespace {

bool ConsumePrefix(std::string_view* text, std::string_view prefix) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

// Accepts names like eu-central-1. A label that starts with "s3" would make the label before it a bucket's name.
bool IsAwsRegion(std::string_view label) {
  return std::count(label.begin(), label.end(), '-') >= 2 && label.find('.') == std::string_view::npos &&
         !label.starts_with("s3") && label.back() >= '0' && label.back() <= '9';
}

// Returns the domain of an endpoint of Amazon S3, or an empty string for any other host. The domain alone proves
// nothing, because customers control many names in it, such as those of instances and load balancers.
std::string_view AmazonS3Domain(std::string_view host) {
  const std::string_view domain = host.ends_with(".cn") ? ".amazonaws.com.cn" : ".amazonaws.com";
  if (!host.ends_with(domain)) return {};
  host.remove_suffix(domain.size());
  if (host == "s3" || host == "s3-external-1") return domain;
  for (const char* prefix : {"s3.dualstack.", "s3-fips.dualstack.", "s3-fips.", "s3.", "s3-"}) {
    if (ConsumePrefix(&host, prefix)) return IsAwsRegion(host) ? domain : std::string_view();
  }
  return {};
}

// Returns "host" or "host:port" in the spelling of ParseUrl. The port stays even if it is a default.
std::string ParseTrustedHost(const std::string& entry) {
  const std::optional<Url> url = ParseUrl("http://" + entry);
  if (!url || entry.find_first_of("/?#@*") != std::string::npos) {
    throw chronik::sdk::Error(CHR_E_CONFIG, "redirect_hosts: " + QuoteUrl(entry) + " is not a host or host:port");
  }
  return entry.ends_with(":80") ? url->host + ":80" : url->Authority();
}

}  // namespace

RedirectPolicy::RedirectPolicy(const std::string& endpoint, std::string bucket, std::string_view trusted_hosts)
    : bucket_(std::move(bucket)) {
  const std::optional<Url> parsed = ParseUrl(endpoint);
  if (!parsed) throw chronik::sdk::Error(CHR_E_CONFIG, "endpoint: " + QuoteUrl(endpoint) + " is not a valid URL");
  endpoint_ = *parsed;
  std::string list(trusted_hosts);
  std::replace(list.begin(), list.end(), ',', ' ');
  std::istringstream entries(list);
  for (std::string entry; entries >> entry;) trusted_.push_back(ParseTrustedHost(entry));
}

std::string RedirectPolicy::Objection(const Url& from, const Url& to) const {
  if (from.https && !to.https) return "it leads from https to http";
  if (to.has_user_info) return "it contains a user name or password";
  const std::string explicit_port = to.port.empty() ? (to.https ? "443" : "80") : to.port;
  const bool trusted = std::any_of(trusted_.begin(), trusted_.end(), [&](const std::string& entry) {
    return entry == to.Authority() || entry == to.host + ":" + explicit_port;
  });
  return trusted || IsRelated(to) ? "" : "the host is unrelated to the endpoint and not in redirect_hosts";
}

bool RedirectPolicy::IsRelated(const Url& to) const {
  // Another port of the same machine may be another service.
  if (to.port != endpoint_.port) return false;
  const std::string_view service = WithoutBucket(to.host);
  if (to.host == endpoint_.host || service == endpoint_.host) return true;
  const std::string_view domain = AmazonS3Domain(endpoint_.host);
  return !domain.empty() && (AmazonS3Domain(to.host) == domain || AmazonS3Domain(service) == domain);
}

std::string_view RedirectPolicy::WithoutBucket(std::string_view host) const {
  ConsumePrefix(&host, bucket_ + ".");
  return host;
}

}  // namespace chronik_snapshot_s3
