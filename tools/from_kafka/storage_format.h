// SPDX-License-Identifier: Apache-2.0
// The arguments of `kafka-storage format`: the cluster's id, the first controllers, and the users of SCRAM.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/client_commands.h"

namespace chronik::from_kafka {

// The file in the data directory in which the stand-in of kafka-storage leaves them for the start, one in a line.
inline constexpr const char* kStorageFormatFile = "/kafka-storage.args";

struct SaltedPassword {
  std::string user;
  metadata::ScramMechanism mechanism;
  int32_t iterations = 0;
  std::string salt;
  std::string salted;
};

struct StorageFormat {
  std::string cluster_id;
  std::string initial_controllers;
  bool joins = false;  // --no-initial-controllers
  std::vector<SaltedPassword> passwords;
};

// The error quotes no password.
Result<StorageFormat> ParseStorageFormat(const std::vector<std::string>& arguments, const std::string& entropy);
// Arguments that mean the same, with salted passwords in the place of plain ones.
std::vector<std::string> ArgumentsOf(const StorageFormat& format);

SaltedPassword Salted(const std::string& user, const std::string& password, metadata::ScramMechanism mechanism,
                      const std::string& entropy);
// Adds the credential to the user of its name, or else as a new user.
void AddCredential(const SaltedPassword& password, std::vector<metadata::ChangeUser>& users);

}  // namespace chronik::from_kafka
