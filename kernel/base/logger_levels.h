// SPDX-License-Identifier: Apache-2.0
// The levels of Kafka's loggers (KIP-412), and the parts of the log that each one controls. As in Log4j, a logger
// without a level of its own has that of its nearest ancestor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/base/log.h"

namespace chronik {

inline constexpr std::string_view kRootLogger = "root";

enum class LoggerLevel : uint8_t { kTrace, kDebug, kInfo, kWarn, kError, kFatal };

std::string_view NameOf(LoggerLevel level);
std::optional<LoggerLevel> ParseLoggerLevel(std::string_view name);
LoggerLevel ToLoggerLevel(LogLevel level);

class LoggerLevels {
 public:
  // The root comes first.
  static const std::vector<std::string_view>& Names();

  // Without a level, the logger inherits again. The root keeps its level then.
  void Set(std::string_view logger, std::optional<LoggerLevel> level);
  LoggerLevel OfLogger(std::string_view logger) const;
  // Several loggers can cover a source file. The one whose level was set most directly decides, then the one with the
  // narrower part, then the more verbose one.
  LoggerLevel OfFile(std::string_view file) const;
  LoggerLevel Lowest() const;

 private:
  struct Inherited {
    int steps;  // up to the logger that has the level
    LoggerLevel level;
  };
  std::optional<Inherited> FindBelowRoot(std::string_view logger) const;

  LoggerLevel root_ = LoggerLevel::kInfo;
  std::map<std::string, LoggerLevel, std::less<>> own_;
};

// The levels of this process. Any thread may call these.
LoggerLevels CurrentLoggerLevels();
void SetLoggerLevel(std::string_view logger, std::optional<LoggerLevel> level);
bool LogEnabledIn(std::string_view file, LogLevel level);

}  // namespace chronik
