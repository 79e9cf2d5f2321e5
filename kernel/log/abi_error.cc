// SPDX-License-Identifier: Apache-2.0
// Translates the statuses of a log store plugin.
#include <format>
#include <utility>

#include "kernel/log/log_store.h"

namespace chronik::log {

Error FromAbi(chr_status status, std::string message) {
  const auto make = [&](ErrorCode code, std::string_view fallback) {
    return Error{code, message.empty() ? std::string(fallback) : std::move(message)};
  };
  switch (status) {
    case CHR_E_INVALID: return make(ErrorCode::kPlugin, "the log store refused an operation as invalid");
    case CHR_E_NOT_FOUND: return make(ErrorCode::kNotFound, "not in the log store");
    case CHR_E_BUSY: return make(ErrorCode::kOverloaded, "the log store is busy");
    case CHR_E_NO_MEMORY: return make(ErrorCode::kOverloaded, "the log store has no memory");
    case CHR_E_RANGE: return make(ErrorCode::kOffsetOutOfRange, "outside of the log");
    case CHR_E_CORRUPT: return make(ErrorCode::kCorrupt, "stored data fails its checksum");
    case CHR_E_NO_SPACE: return make(ErrorCode::kNoSpace, "the log store is full");
    case CHR_E_TIMEOUT: return make(ErrorCode::kTimedOut, "the log store timed out");
    case CHR_E_CANCELLED:
    case CHR_E_CLOSED: return make(ErrorCode::kShuttingDown, "cancelled by the log store");
    case CHR_E_IO:
    case CHR_E_FATAL: return make(ErrorCode::kStorage, "the log store failed");
    default: return make(ErrorCode::kPlugin, std::format("log store status {}", status));
  }
}

}  // namespace chronik::log
