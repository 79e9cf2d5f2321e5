// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/glog_sink.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <json/writer.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "kernel/base/invariant.h"
#include "kernel/base/log.h"
#include "kernel/base/printable.h"
#include "kernel/base/start_errors.h"
#include "kernel/base/utc_time.h"

namespace chronik::main {
namespace {

constexpr const char* kProgram = "chronikd";

bool g_json_lines = false;

std::string JsonLine(LogLevel level, std::string_view file, int line, std::string_view text) {
  constexpr std::array kLevels = {"debug", "info", "warn", "error"};
  constexpr size_t kMessageBytesMax = 29000;  // glog cuts a line at 30,000 bytes, which would leave the object open
  const auto quoted = [](std::string_view raw) { return Json::valueToQuotedString(Printable(raw, "\n\t").c_str()); };
  std::string message = quoted(text);
  while (message.size() > kMessageBytesMax) {
    text.remove_suffix(text.size() / 2);
    message = quoted(std::string(text) + "...");
  }
  const int64_t now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  const std::string time = FormatUtcWithMillis(now);
  const std::string source = std::string(file.substr(file.rfind('/') + 1)) + ":" + std::to_string(line);
  return R"({"time":")" + time + R"(","level":")" + kLevels.at(static_cast<size_t>(level)) + R"(","thread":)" +
         std::to_string(::syscall(SYS_gettid)) + R"(,"source":)" + quoted(source) + R"(,"message":)" + message + "}";
}

void WriteToGlog(LogLevel level, const char* file, int line, std::string_view text) {
  const auto severity = level == LogLevel::kError  ? google::GLOG_ERROR
                        : level == LogLevel::kWarn ? google::GLOG_WARNING
                                                   : google::GLOG_INFO;
  google::LogMessage(file, line, severity).stream()
      << (g_json_lines ? std::string_view(JsonLine(level, file, line, text)) : text);
}

// A violated invariant: the line goes to the log and the log to the disk before the process aborts.
void WriteDyingWords(const char* text) {
  WriteToGlog(LogLevel::kError, kProgram, 0, text);
  google::FlushLogFiles(google::GLOG_INFO);
}

constexpr unsigned kCrashSeconds = 10;

int g_crash_file = -1;

// Called by glog's handler with one piece of a crash report at a time. The thread may have been in malloc, or in the
// middle of a log line: nothing here waits for either, and an alarm ends the process if the rest of the handler does.
void WriteCrash(const char* data, size_t size) {
  std::signal(SIGALRM, SIG_DFL);
  ::alarm(kCrashSeconds);
  for (const int file : {STDERR_FILENO, g_crash_file}) static_cast<void>(::write(file, data, size) < 0);
}

// Returns why not.
std::error_code OpenDirectory(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return error;
  g_crash_file = ::open((directory + "/chronikd.crash").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  return g_crash_file < 0 ? std::error_code(errno, std::generic_category()) : error;
}

// Whether a process writes to it, this one or another with the same directory: a healthy broker has no new errors for
// long. It is the last file of its severity that a living process made.
bool IsOpen(const std::filesystem::path& file) {
  const int process = std::atoi(file.extension().c_str() + 1);
  if (process <= 0 || (::kill(process, 0) != 0 && errno == ESRCH)) return false;
  std::error_code error;
  for (std::filesystem::directory_iterator at(file.parent_path(), error), end; !error && at != end;
       at.increment(error)) {
    const std::filesystem::path& other = at->path();
    const bool alike = other.extension() == file.extension() && other.stem().stem() == file.stem().stem();
    if (alike && other.filename() > file.filename()) return false;
  }
  return true;
}

}  // namespace

// glog's own cleaner reads the whole directory at each line that is written at once.
void RemoveOldLogs(const config::LogSettings& settings) {
  if (settings.directory.empty() || settings.retention_days == 0) return;
  const auto oldest = std::filesystem::file_time_type::clock::now() - std::chrono::days(settings.retention_days);
  std::error_code error;  // never thrown: this also runs while the broker serves
  for (std::filesystem::directory_iterator at(settings.directory, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename().string();
    // "chronikd.log.INFO.<time>.<process>"; earlier releases: "chronikd.<host>.<user>.log.INFO..."
    const bool ours = name.starts_with(std::string(kProgram) + ".") && name.find(".log.") != std::string::npos;
    std::error_code unknown;
    if (!ours || at->is_symlink(unknown) || at->last_write_time(unknown) > oldest || unknown || IsOpen(at->path()))
      continue;
    std::filesystem::remove(at->path(), unknown);
  }
}

Status StartLogging(const config::LogSettings& settings) {
  if (!settings.directory.empty()) {
    if (const std::error_code error = OpenDirectory(settings.directory))
      return Error{StartErrorOf(error.value()),
                   "log.directory: cannot write to " + settings.directory + ": " + error.message()};
    for (const google::LogSeverity s :
         {google::GLOG_INFO, google::GLOG_WARNING, google::GLOG_ERROR, google::GLOG_FATAL}) {
      const std::string file = settings.directory + "/chronikd.log." + google::GetLogSeverityName(s) + ".";
      google::SetLogDestination(s, file.c_str());
      google::SetLogSymlink(s, kProgram);
    }
    FLAGS_max_log_size = static_cast<uint32_t>(settings.file_bytes_max >> 20);
    RemoveOldLogs(settings);
  }
  FLAGS_logtostderr = settings.directory.empty();
  g_json_lines = settings.json;
  if (settings.json) FLAGS_log_prefix = false;
  FLAGS_logbufsecs = 0;
  google::InitGoogleLogging(kProgram);
  google::InstallFailureSignalHandler();
  google::InstallFailureWriter(&WriteCrash);
  SetLogSink(&WriteToGlog);
  SetLogLevel(settings.level);
  internal::SetCheckFailureHook(&WriteDyingWords);
  return {};
}

void KeepLogsOffStandardOutput() { FLAGS_logtostdout = false; }

}  // namespace chronik::main
