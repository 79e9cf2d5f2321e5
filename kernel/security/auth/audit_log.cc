// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/auth/audit_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <format>
#include <string_view>
#include <utility>

#include "kernel/base/event.h"
#include "kernel/base/log.h"
#include "kernel/base/start_errors.h"

namespace chronik::auth {
namespace {

constexpr size_t kPendingBytesMax = 16 << 20;

// The broker's log takes what the file cannot, so that no event is lost.
void LogAuditLines(std::string_view lines) {
  for (size_t end = lines.find('\n'); end != std::string_view::npos; end = lines.find('\n')) {
    CHRONIK_LOG(kWarn) << "audit: " << lines.substr(0, end);
    lines.remove_prefix(end + 1);
  }
}

}  // namespace

AuditLog::AuditLog(Options options, Executor& thread, host::MetricsRegistry& metrics)
    : options_(std::move(options)),
      thread_(thread),
      failures_(metrics.Counter("chronik_authentication_failures_total", "Clients that failed at TLS or SASL")),
      denials_(metrics.Counter("chronik_authorization_denials_total", "Operations that clients were denied")) {}

// The file is opened for each write, so that logrotate needs no signal.
Status AuditLog::Append(const std::string& text) const {
  const int file = ::open(options_.file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
  int error = file < 0 ? errno : 0;
  for (std::string_view rest = text; error == 0 && !rest.empty();) {
    const ssize_t written = ::write(file, rest.data(), rest.size());
    if (written >= 0) rest.remove_prefix(static_cast<size_t>(written));
    if (written < 0 && errno != EINTR) error = errno;
  }
  if (file >= 0) ::close(file);
  if (error == 0) return {};
  return Error{StartErrorOf(error),
               std::format("security.audit_log = \"{}\": {}", options_.file, std::strerror(error))};
}

Status AuditLog::CheckFile() const { return options_.file.empty() ? Status() : Append(""); }

void AuditLog::Record(security::AuditEvent event) {
  using Kind = security::AuditEvent::Kind;
  if (event.kind != Kind::kChange) {
    const bool denied = event.kind == Kind::kDenied;
    (denied ? denials_ : failures_).Increment();
    RecordEvent({{"client", denied ? "denied" : "authentication_failed"},
                 event.address,
                 std::format("'{}', {}: {}", event.principal, event.request, event.detail)});
  }
  if (!options_.enabled) return;
  std::unique_lock lock(mutex_);
  if (!limiter_.Admits(event, thread_.Now())) {
    if (event.kind != Kind::kChange) ++skipped_;
    return;
  }
  const std::string line = security::FormatAuditEvent(event, thread_.WallNow(), std::exchange(skipped_, 0)) + '\n';
  if (pending_.size() > kPendingBytesMax) {
    lock.unlock();
    return LogAuditLines(line);
  }
  if (pending_.empty()) thread_.Post([this] { WritePending(); });
  pending_ += line;
}

void AuditLog::WritePending() {
  std::unique_lock lock(mutex_);
  const std::string lines = std::exchange(pending_, {});
  lock.unlock();
  if (!options_.file.empty()) {
    const Status written = Append(lines);
    if (written.ok()) return;
    CHRONIK_LOG(kError) << written.error().message;
  }
  LogAuditLines(lines);
}

}  // namespace chronik::auth
