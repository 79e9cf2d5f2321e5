// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/blob_error.h"

#include <format>

#include "plugins/sink_common/redaction.h"
#include "plugins/sink_common/service_response.h"

namespace chronik_snapshot_azure {
namespace {

namespace common = chronik_sink_common;

chr_status StatusOf(const common::HttpResponse& response, const std::string& code) {
  if (code == "BlobNotFound") return CHR_E_NOT_FOUND;
  if (code == "BlobArchived" || code.starts_with("BlobImmutable")) return CHR_E_DENIED;
  // Snapshots and leases are an operator's, so the plugin does not remove them.
  if (code == "SnapshotsPresent" || code == "LeaseIdMissing") return CHR_E_DENIED;
  // Blocks belong to the blob's name, so another writer's commit discards them.
  if (code == "InvalidBlockList" || code == "ConditionNotMet") return CHR_E_BUSY;
  if (response.status >= 300 && response.status <= 399) return CHR_E_CONFIG;
  switch (response.status) {
    case 401:
    case 403: return CHR_E_DENIED;
    case 404: return CHR_E_CONFIG;
    case 416: return CHR_E_RANGE;
    default: return CHR_E_IO;
  }
}

}  // namespace

common::Failure BlobFailure(const common::HttpResponse& response, const Authorizer::Grant& grant) {
  const common::ServiceError error = common::ParseServiceError(response.text);
  std::string code = response.Header("x-ms-error-code");
  if (code.empty()) code = error.code;
  std::string text = response.status == 0 ? response.failure : std::format("HTTP {}", response.status);
  if (!code.empty()) text += " " + code;
  if (response.status == 401 || response.status == 403) text += " for " + grant.description;
  if (!error.message.empty()) text += ": " + error.message;
  const std::optional<chr_status> transient = common::TransientStatus(response);
  return {transient.has_value() || code == "Md5Mismatch", transient.value_or(StatusOf(response, code)),
          common::Redact(text, grant.secrets.Secrets())};
}

}  // namespace chronik_snapshot_azure
