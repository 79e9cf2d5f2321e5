// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/users_text.h"

#include <algorithm>
#include <format>
#include <sstream>
#include <utility>

#include "kernel/security/password_hashes.h"
#include "kernel/security/scram.h"

namespace chronik::security {

std::string FormatUser(const metadata::ChangeUser& user) {
  std::string text = user.name + "\n";
  for (const auto& [mechanism, credential] : user.credentials) text += FormatHash(mechanism, *credential) + "\n";
  return text;
}

Result<std::vector<metadata::ChangeUser>> ParseUsers(const std::string& text) {
  std::istringstream lines(text);
  std::vector<metadata::ChangeUser> users;
  bool after_gap = true;
  int number = 1;
  const auto refuse = [&number](const char* why) {
    return Error{ErrorCode::kConfig, std::format("line {}{}", number, why)};
  };
  for (std::string line; std::getline(lines, line); ++number) {
    if (line.ends_with('\r')) line.pop_back();
    const bool may_be_name = std::exchange(after_gap, line.empty()) && !line.starts_with("SCRAM-SHA-");
    if (line.empty()) continue;
    if (may_be_name && (users.empty() || !users.back().credentials.empty())) {
      if (line.size() > kMaxUserBytes) return refuse(" is not a user's name");
      if (std::ranges::count(users, line, &metadata::ChangeUser::name) != 0) return refuse(" repeats a user's name");
      users.push_back({line, {}});
    } else if (users.empty()) {
      return refuse(" is not a user's name");
    } else if (!AddHash(line, users.back())) {
      return refuse(" is not MECHANISM ITERATIONS SALT STORED_KEY SERVER_KEY");
    }
  }
  if (users.empty() || users.back().credentials.empty())
    return Error{ErrorCode::kConfig, "the file ends where a password hash should follow"};
  return users;
}

}  // namespace chronik::security
