// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/check_files.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <format>

#include "kernel/main/credential_files.h"
#include "kernel/main/named_listeners.h"
#include "kernel/main/users_file.h"

namespace chronik::main {
namespace {

// The start creates the file if it is absent. It also creates the data directory.
bool CanAppendTo(const std::filesystem::path& file, const std::filesystem::path& data_dir) {
  if (::access(file.c_str(), W_OK) == 0) return true;
  return errno == ENOENT &&
         (file.parent_path() == data_dir || ::access(std::filesystem::absolute(file).parent_path().c_str(), W_OK) == 0);
}

}  // namespace

std::vector<std::string> FileProblems(const Setup& setup) {
  host::MetricsRegistry metrics;
  std::vector<model::Finding> findings;
  CredentialFiles(setup.config, metrics).Check(std::time(nullptr), findings);
  std::vector<std::string> lines(findings.size());
  std::ranges::transform(findings, lines.begin(), &model::Finding::message);
  // OpenSSL may refuse what was read, such as a short key.
  if (const auto listeners = NamedListeners::Load(setup.settings); lines.empty() && !listeners.ok())
    lines.push_back(listeners.error().message);
  for (const config::Listener& listener : setup.settings.broker.listeners) {
    if (listener.plain_users_file.empty()) continue;
    const auto users =
        ReadUsersFile("broker.listeners." + listener.name + ".plain_users_file", listener.plain_users_file);
    if (!users.ok()) lines.push_back(users.error().message);
  }
  for (const config::Entry& entry : setup.config.entries()) {
    if (entry.spec.type != config::OptionType::kPath) continue;
    const std::string name = entry.spec.name();
    const auto& path = std::get<std::string>(entry.value);
    if (path.empty() || std::ranges::any_of(lines, [&](const std::string& line) { return line.starts_with(name); }))
      continue;
    const bool usable = name == "security.audit_log" ? CanAppendTo(path, setup.settings.broker.data_dir)
                                                     : !name.ends_with("_file") || ::access(path.c_str(), R_OK) == 0;
    if (const int error = errno; !usable)
      lines.push_back(std::format("{} = \"{}\": {}", name, path, std::system_category().message(error)));
  }
  return lines;
}

}  // namespace chronik::main
