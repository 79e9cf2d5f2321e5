// SPDX-License-Identifier: Apache-2.0
// chronik-authorizer-conformance: checks any authorizer plugin against chronik/authorizer.h.
#include <gtest/gtest.h>

#include "sdk/conformance/authorizer/grant.h"
#include "sdk/conformance/common/kit.h"

int main(int argc, char** argv) {
  using chronik_conformance::TheGrant;
  testing::InitGoogleTest(&argc, argv);
  chronik_conformance::ParseKitOptions(
      argc, argv,
      {{"--principal", "TYPE:NAME", [](const std::string& value) { TheGrant().principal = value; }},
       {"--readable-topic", "NAME", [](const std::string& value) { TheGrant().topic = value; }}});
  return RUN_ALL_TESTS();
}
