// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/logger_levels.h"

#include <algorithm>
#include <array>
#include <tuple>

namespace chronik {
namespace {

constexpr std::array<std::string_view, 6> kLevelNames = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};

// A logger covers the source files whose path contains `path`.
struct LoggerPart {
  std::string_view logger;
  std::string_view path;
};

constexpr auto kLoggerParts = std::to_array<LoggerPart>({
    {"kafka", ""},
    {"kafka.authorizer.logger", "kernel/api/acls"},
    {"kafka.authorizer.logger", "kernel/security/auth/audit_log"},
    {"kafka.cluster.Partition", "kernel/replica/"},
    {"kafka.cluster.Replica", "kernel/replica/"},
    {"kafka.controller", "features/balancer/"},
    {"kafka.controller", "features/datacenters/"},
    {"kafka.controller", "kernel/controller/"},
    {"kafka.coordinator.group", "features/diagnostics/node/event_recorder"},
    {"kafka.coordinator.group", "kernel/coordinator/"},
    {"kafka.coordinator.transaction", "kernel/coordinator/"},
    {"kafka.log.LogCleaner", "kernel/partition/log_compaction"},
    {"kafka.log.LogManager", "kernel/log/"},
    {"kafka.log.LogManager", "kernel/partition/"},
    {"kafka.log.LogManager", "kernel/stores/"},
    {"kafka.log.LogManager", "plugins/log_"},
    {"kafka.network.Processor", "kernel/server/"},
    {"kafka.network.RequestChannel$", "kernel/server/"},
    {"kafka.network.SocketServer", "kernel/server/"},
    {"kafka.request.logger", "features/diagnostics/node/diagnostics_service"},
    {"kafka.server.BrokerServer", "kernel/main/"},
    {"kafka.server.ControllerServer", "features/balancer/"},
    {"kafka.server.ControllerServer", "features/datacenters/"},
    {"kafka.server.ControllerServer", "kernel/controller/"},
    {"kafka.server.KafkaApis", "kernel/api/"},
    {"kafka.server.KafkaRequestHandler", "kernel/api/"},
    {"kafka.server.ReplicaFetcherThread", "kernel/replica/"},
    {"kafka.server.ReplicaManager", "kernel/partition/partition_manager"},
    {"kafka.server.ReplicaManager", "kernel/replica/"},
    {"kafka.server.share", "features/queues/"},
    {"org.apache.kafka", ""},
    {"org.apache.kafka.common.network.Selector", "kernel/server/"},
    {"org.apache.kafka.common.security", "kernel/api/sasl"},
    {"org.apache.kafka.common.security", "kernel/security/"},
    {"org.apache.kafka.common.security", "kernel/server/tls_"},
    {"org.apache.kafka.controller", "features/balancer/"},
    {"org.apache.kafka.controller", "features/datacenters/"},
    {"org.apache.kafka.controller", "kernel/controller/"},
    {"org.apache.kafka.coordinator.group", "features/diagnostics/node/event_recorder"},
    {"org.apache.kafka.coordinator.group", "kernel/coordinator/"},
    {"org.apache.kafka.raft", "kernel/cluster/"},
    {"org.apache.kafka.raft", "kernel/replica/"},
    {"org.apache.kafka.server.log.remote", "features/archive/"},
    {"org.apache.kafka.server.log.remote", "kernel/archive/"},
    {"org.apache.kafka.server.log.remote", "kernel/partition/archiver"},
    {"org.apache.kafka.server.log.remote", "plugins/snapshot_"},
    {"org.apache.kafka.storage.internals.log.Cleaner", "kernel/partition/log_compaction"},
    {"org.apache.kafka.storage.internals.log.LogCleaner", "kernel/partition/log_compaction"},
    {"org.apache.kafka.storage.internals.log.LogCleaner$CleanerThread", "kernel/partition/log_compaction"},
    {"org.apache.kafka.storage.internals.log.UnifiedLog", "kernel/partition/"},
    {"state.change.logger", "kernel/controller/membership/cluster_log"},
});

// Empty for a child of the root.
std::string_view ParentOf(std::string_view logger) {
  const size_t dot = logger.rfind('.');
  return logger.substr(0, dot == std::string_view::npos ? 0 : dot);
}

std::vector<std::string_view> ListLoggers() {
  std::vector<std::string_view> names;
  for (const LoggerPart& part : kLoggerParts) {
    for (std::string_view name = part.logger; !name.empty(); name = ParentOf(name)) names.push_back(name);
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  names.insert(names.begin(), kRootLogger);
  return names;
}

}  // namespace

std::string_view NameOf(LoggerLevel level) { return kLevelNames.at(static_cast<size_t>(level)); }

std::optional<LoggerLevel> ParseLoggerLevel(std::string_view name) {
  const auto* const found = std::ranges::find(kLevelNames, name);
  if (found == kLevelNames.end()) return std::nullopt;
  return static_cast<LoggerLevel>(found - kLevelNames.begin());
}

LoggerLevel ToLoggerLevel(LogLevel level) {
  constexpr std::array kLevels = {LoggerLevel::kDebug, LoggerLevel::kInfo, LoggerLevel::kWarn, LoggerLevel::kError};
  return kLevels.at(static_cast<size_t>(level));
}

const std::vector<std::string_view>& LoggerLevels::Names() {
  static const std::vector<std::string_view> kNames = ListLoggers();
  return kNames;
}

void LoggerLevels::Set(std::string_view logger, std::optional<LoggerLevel> level) {
  if (logger == kRootLogger) {
    root_ = level.value_or(root_);
  } else if (level) {
    own_[std::string(logger)] = *level;
  } else {
    own_.erase(std::string(logger));
  }
}

std::optional<LoggerLevels::Inherited> LoggerLevels::FindBelowRoot(std::string_view logger) const {
  for (int steps = 0; !logger.empty(); ++steps, logger = ParentOf(logger)) {
    if (const auto own = own_.find(logger); own != own_.end()) return Inherited{steps, own->second};
  }
  return std::nullopt;
}

LoggerLevel LoggerLevels::OfLogger(std::string_view logger) const {
  const std::optional<Inherited> found = FindBelowRoot(logger);
  return found ? found->level : root_;
}

LoggerLevel LoggerLevels::OfFile(std::string_view file) const {
  if (own_.empty()) return root_;
  // The level of `kafka` is set directly for the whole log, yet any narrower part comes before it.
  std::tuple<bool, int, ptrdiff_t, LoggerLevel> best(true, INT32_MAX, 0, root_);
  for (const auto& [logger, path] : kLoggerParts) {
    if (!file.contains(path)) continue;
    if (const std::optional<Inherited> found = FindBelowRoot(logger))
      best = std::min(best, {path.empty(), found->steps, -std::ssize(path), found->level});
  }
  return std::get<LoggerLevel>(best);
}

LoggerLevel LoggerLevels::Lowest() const {
  LoggerLevel lowest = root_;
  for (const auto& [logger, level] : own_) lowest = std::min(lowest, level);
  return lowest;
}

}  // namespace chronik
