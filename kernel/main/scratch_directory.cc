// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/scratch_directory.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <format>
#include <vector>

namespace chronik::main {
namespace {

constexpr size_t kScratchBytesMin = 512 << 10;  // with less, the broker may start and then refuse every record

// closefrom() would need glibc 2.34, and the portable tree runs on 2.28.
void CloseAllButStandardInput() {
  std::vector<int> files = {STDOUT_FILENO, STDERR_FILENO};
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored))
    files.push_back(std::stoi(entry.path().filename()));
  for (const int file : files) {
    if (file != STDIN_FILENO) ::close(file);
  }
}

[[noreturn]] void DeleteWhenClosed(int pipe, const std::string& path) {
  // Test runners signal the whole process group, and wait for its output to close.
  ::setsid();
  ::prctl(PR_SET_NAME, "chronik-cleanup");
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) std::signal(signal, SIG_IGN);
  ::dup2(pipe, STDIN_FILENO);
  CloseAllButStandardInput();
  for (char byte = 0; ::read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR;) {
  }
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
  ::_exit(0);
}

}  // namespace

Result<std::string> ScratchDirectory::Create() {
  const char* const parent = std::getenv("TMPDIR");
  std::string path = std::string(parent != nullptr && *parent != '\0' ? parent : "/tmp") + "/chronik-dev-XXXXXX";
  const auto failed = [&path](const std::string& why) {
    return Error{ErrorCode::kStorage, std::format("--dev cannot set up {}: {}; TMPDIR chooses the place", path, why)};
  };
  if (::mkdtemp(path.data()) == nullptr) return failed(std::strerror(errno));
  path_ = path;
  std::error_code unknown;
  if (const auto space = std::filesystem::space(path, unknown);
      !unknown && space.capacity > 0 && space.free < kScratchBytesMin)
    return failed(std::format("only {} bytes are free", space.free));
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failed(std::strerror(errno));
  lifeline_ = ends[1];
  child_ = ::fork();
  if (child_ == 0) {
    ::close(lifeline_);
    DeleteWhenClosed(ends[0], path);
  }
  ::close(ends[0]);
  if (child_ < 0) return failed(std::strerror(errno));
  return path;
}

ScratchDirectory::~ScratchDirectory() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
  if (lifeline_ >= 0) ::close(lifeline_);
  if (child_ > 0) ::waitpid(child_, nullptr, 0);
}

}  // namespace chronik::main
