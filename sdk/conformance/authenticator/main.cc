// SPDX-License-Identifier: Apache-2.0
// chronik-authenticator-conformance: checks any authenticator plugin against chronik/authenticator.h.
#include <gtest/gtest.h>

#include "sdk/conformance/authenticator/account.h"
#include "sdk/conformance/common/kit.h"

int main(int argc, char** argv) {
  using chronik_conformance::TheAccount;
  testing::InitGoogleTest(&argc, argv);
  chronik_conformance::ParseKitOptions(
      argc, argv,
      {{"--user", "NAME", [](const std::string& value) { TheAccount().user = value; }},
       {"--password", "TEXT", [](const std::string& value) { TheAccount().password = value; }},
       {"--token", "TEXT", [](const std::string& value) { TheAccount().token = value; }}});
  return RUN_ALL_TESTS();
}
