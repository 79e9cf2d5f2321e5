// SPDX-License-Identifier: Apache-2.0
// Waits until the changes of a command have ended their rights on every node, also on one that was not reached.
#pragma once

#include <json/value.h>

#include <chrono>
#include <cstdint>
#include <set>

#include "tools/ctl/command.h"

namespace chronik::ctl {

class Revocations {
 public:
  // Takes the response of a route that changes users or ACLs.
  void Note(const Json::Value& response);
  // Names the nodes that were not reached, and returns once they refuse clients. Failure(kNotInTime) if that takes
  // longer than --timeout, or is not certain.
  void Await(const Globals& globals) const;

 private:
  std::set<int64_t> unreached_;
  std::chrono::steady_clock::time_point end_;
  bool ends_ = true;
};

// For a command with one change.
void AwaitRevocation(const Globals& globals, const Json::Value& response);

}  // namespace chronik::ctl
