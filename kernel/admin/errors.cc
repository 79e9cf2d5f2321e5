// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/errors.h"

#include <algorithm>

namespace chronik::admin {
namespace {

unsigned HttpStatusOf(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidConfig:
    case ErrorCode::kInvalidTopicName:
    case ErrorCode::kInvalidArgument: return 400;
    case ErrorCode::kUnknownTopic:
    case ErrorCode::kUnknownPartition:
    case ErrorCode::kNotFound: return 404;
    case ErrorCode::kInvalidReplicationFactor:
    case ErrorCode::kUnsupportedVersion:
    case ErrorCode::kTopicExists:
    case ErrorCode::kPolicyViolation:
    case ErrorCode::kElectionNotNeeded:
    case ErrorCode::kEligibleLeadersNotAvailable:
    case ErrorCode::kNotEnoughReplicas: return 409;
    case ErrorCode::kNotLeader:
    case ErrorCode::kLeaderNotAvailable:
    case ErrorCode::kNotController:
    case ErrorCode::kOverloaded:
    case ErrorCode::kShuttingDown: return 503;
    case ErrorCode::kTimedOut: return 504;
    default: return 500;
  }
}

}  // namespace

Response BadRequest(const std::string& message) { return ErrorResponse(400, "bad_request", message); }

Response Failed(const Error& error) {
  std::string code(ErrorCodeName(error.code));
  std::replace(code.begin(), code.end(), ' ', '_');
  return ErrorResponse(HttpStatusOf(error.code), code, error.message);
}

}  // namespace chronik::admin
