// SPDX-License-Identifier: Apache-2.0
// Writes audit events to a file or to the broker's log, and counts the failures and denials.
#pragma once

#include <mutex>
#include <string>

#include "kernel/base/result.h"
#include "kernel/host/metrics.h"
#include "kernel/security/audit.h"

namespace chronik::auth {

class AuditLog final : public security::AuditSink {
 public:
  struct Options {
    std::string file;     // empty: the broker's log
    bool enabled = true;  // false: events are only counted
  };

  // `thread` writes the file, and outlives all calls.
  AuditLog(Options options, Executor& thread, host::MetricsRegistry& metrics);

  // Creates the file if it is missing. kConfig if it cannot be written.
  Status CheckFile() const;
  void Record(security::AuditEvent event) override;

 private:
  Status Append(const std::string& text) const;
  void WritePending();

  const Options options_;
  Executor& thread_;
  host::Metric& failures_;
  host::Metric& denials_;
  std::mutex mutex_;
  security::AuditLimiter limiter_;
  uint64_t skipped_ = 0;
  std::string pending_;  // lines
};

}  // namespace chronik::auth
