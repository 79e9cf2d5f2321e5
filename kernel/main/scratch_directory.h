// SPDX-License-Identifier: Apache-2.0
// The data directory of `chronikd --dev`. A child process deletes it when the broker ends, even by SIGKILL.
#pragma once

#include <string>

#include "kernel/base/result.h"

namespace chronik::main {

class ScratchDirectory {
 public:
  ScratchDirectory() = default;
  ~ScratchDirectory();  // waits for the deletion
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;

  // Returns its path. Forks, so call it before any thread starts.
  Result<std::string> Create();

 private:
  std::string path_;
  int lifeline_ = -1;  // the child waits for this pipe to close
  int child_ = -1;
};

}  // namespace chronik::main
