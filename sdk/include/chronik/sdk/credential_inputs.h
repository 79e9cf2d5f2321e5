// SPDX-License-Identifier: Apache-2.0
// Reads what the platform hands to a process: environment variables and token files.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>

#include <chronik/sdk/secret_file.h>

CHRONIK_SDK_BEGIN

// Returns `fallback` if the variable is not set or empty.
inline std::string EnvironmentVariable(const std::string& name, const std::string& fallback = "") {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr && *value != '\0' ? value : fallback;
}

// The only line of a file that a sidecar or Kubernetes rotates. Throws Error(CHR_E_CONFIG) that names `option`.
inline std::string ReadTokenFile(const std::string& option, const std::string& path) {
  std::error_code ignored;
  // Reading a pipe could not be interrupted.
  if (std::filesystem::is_other(path, ignored))
    throw Error(CHR_E_CONFIG, option + " " + path + " is not a regular file");
  return ReadSecret(option, path);
}

CHRONIK_SDK_END
