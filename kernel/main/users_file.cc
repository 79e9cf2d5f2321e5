// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/users_file.h"

#include <chronik/sdk/secret_file.h>

#include "kernel/security/users_text.h"

namespace chronik::main {

Result<std::vector<metadata::ChangeUser>> ReadUsersFile(const std::string& key, const std::string& file) try {
  constexpr size_t kFileBytesMax = 16 << 20;
  auto users = security::ParseUsers(sdk::ReadTextFile(key, file, kFileBytesMax));
  if (!users.ok()) throw sdk::UnusableFile(key, file, users.error().message);
  return users;
} catch (const sdk::Error& error) {
  return Error{ErrorCode::kConfig, error.what()};
}

}  // namespace chronik::main
