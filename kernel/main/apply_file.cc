// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/apply_file.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <format>

namespace chronik::main {
namespace {

// Prefers the program beside this one, which is of the same release, to that of $PATH.
std::string ChronikctlPath() {
  std::error_code unknown;
  const auto beside = std::filesystem::read_symlink("/proc/self/exe", unknown).replace_filename("chronikctl");
  return ::access(beside.c_str(), X_OK) == 0 ? beside.string() : "chronikctl";
}

}  // namespace

Status ApplyFile(const std::string& file, const std::vector<config::Listener>& listeners, const std::string& admin) {
  const auto failed = [&file](const std::string& why) {
    return Error{ErrorCode::kConfig, std::format("--apply {}: {}", file, why)};
  };
  const auto plain = std::ranges::find(listeners, "plaintext", &config::Listener::protocol);
  if (plain == listeners.end()) return failed("the broker has no plaintext listener");
  if (admin.empty()) return failed("admin.listen is off");
  config::HostPort address = plain->listen;
  if (address.IsWildcard()) address.host = "127.0.0.1";

  std::vector<std::string> words = {
      ChronikctlPath(),   "--admin", admin, "--timeout=60", "apply", "--execute", "--dev-broker",
      address.ToString(), "--",      file};
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // Standard output is reserved for the broker's address.
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, arguments.front(), &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return failed(std::format("cannot run {}: {}", words.front(), std::strerror(error)));
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return failed(std::string("cannot wait for chronikctl: ") + std::strerror(errno));
  }
  if (WIFSIGNALED(status)) return failed(std::format("chronikctl was ended by signal {}", WTERMSIG(status)));
  if (status != 0) return failed(std::format("chronikctl exited with {}", WEXITSTATUS(status)));
  return {};
}

}  // namespace chronik::main
