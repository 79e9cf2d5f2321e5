// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/log.h"

#include <atomic>
#include <cstdio>
#include <mutex>

#include "kernel/base/logger_levels.h"

namespace chronik {
namespace {

void WriteToStderr(LogLevel level, const char* file, int line, std::string_view text) {
  static constexpr char kLetters[] = "DIWE";
  std::fprintf(stderr, "%c %s:%d] %.*s\n", kLetters[static_cast<int>(level)], file, line, static_cast<int>(text.size()),
               text.data());
}

std::atomic<LogSink> g_sink{&WriteToStderr};
std::atomic<LoggerLevel> g_lowest{LoggerLevel::kInfo};  // of all loggers, so that most dropped lines cost no lock

struct ProcessLoggers {
  std::mutex mutex;
  LoggerLevels levels;
};

// Never destroyed, because threads may log while the process exits.
ProcessLoggers& Loggers() {
  static auto* const loggers = new ProcessLoggers;
  return *loggers;
}

}  // namespace

void SetLogSink(LogSink sink) { g_sink.store(sink != nullptr ? sink : &WriteToStderr); }
void SetLogLevel(LogLevel lowest) { SetLoggerLevel(kRootLogger, ToLoggerLevel(lowest)); }
bool LogEnabled(LogLevel level) { return ToLoggerLevel(level) >= g_lowest.load(std::memory_order_relaxed); }

LoggerLevels CurrentLoggerLevels() {
  const std::scoped_lock lock(Loggers().mutex);
  return Loggers().levels;
}

void SetLoggerLevel(std::string_view logger, std::optional<LoggerLevel> level) {
  const std::scoped_lock lock(Loggers().mutex);
  Loggers().levels.Set(logger, level);
  g_lowest.store(Loggers().levels.Lowest());
}

bool LogEnabledIn(std::string_view file, LogLevel level) {
  if (!LogEnabled(level)) return false;
  const std::scoped_lock lock(Loggers().mutex);
  return ToLoggerLevel(level) >= Loggers().levels.OfFile(file);
}

internal::LogLine::~LogLine() {
  if (LogEnabledIn(file_, level_)) g_sink.load()(level_, file_, line_, text_.str());
}

}  // namespace chronik
