// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/bucket_location.h"

#include <format>

#include "plugins/sink_common/xml.h"

namespace chronik_snapshot_s3 {
namespace {

// Returns the host that a 301 names, without the bucket in front, as the option `endpoint` needs it.
std::string NamedEndpoint(const HttpResponse& response, const std::string& bucket) {
  std::string host = ElementText(response.text, "Endpoint");
  if (const std::optional<Url> location = ParseUrl(response.Header("location")); host.empty() && location) {
    host = location->Origin();
  }
  return host.starts_with(bucket + ".") ? host.substr(bucket.size() + 1) : host;
}

}  // namespace

std::string BucketLocationAdvice(const HttpResponse& response, const std::string& bucket, const std::string& region) {
  if (response.status != 301 && response.status != 400) return "";
  std::string actual_region = response.Header("x-amz-bucket-region");
  const std::string code = ElementText(response.text, "Code");
  const bool about_location = response.status == 301 || code == "AuthorizationHeaderMalformed" ||
                              code == "IllegalLocationConstraintException" || code == "InvalidRegion";
  if (!about_location) return "";
  if (actual_region.empty()) actual_region = ElementText(response.text, "Region");
  std::string advice;
  if (!actual_region.empty() && actual_region != region)
    advice = std::format("set region to {} (now {})", actual_region, region);
  if (response.status != 301) return advice;
  const std::string endpoint = NamedEndpoint(response, bucket);
  advice += advice.empty() ? "set endpoint to " : " and endpoint to ";
  return advice + (endpoint.empty() ? "that of the bucket's region" : endpoint);
}

}  // namespace chronik_snapshot_s3
