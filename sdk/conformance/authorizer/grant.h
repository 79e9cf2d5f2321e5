// SPDX-License-Identifier: Apache-2.0
// An action that the policy under test allows, from the kit's command line.
#pragma once

#include <string>

namespace chronik_conformance {

// `principal` may read `topic`. If either is empty, the tests use an action that need not be allowed.
struct Grant {
  std::string principal;
  std::string topic;
};

inline Grant& TheGrant() {
  static Grant grant;
  return grant;
}

}  // namespace chronik_conformance
