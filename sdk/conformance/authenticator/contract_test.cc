// SPDX-License-Identifier: Apache-2.0
// Goal: an authenticator accepts the right credentials and no others, and answers each call once. LoginDriver checks
// the rules that hold for every call.
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <vector>

#include "sdk/conformance/authenticator/account.h"
#include "sdk/conformance/authenticator/login_driver.h"
#include "sdk/conformance/common/hostile_strings.h"

namespace chronik_conformance {
namespace {

constexpr const char* kNeedsAccount = "run chronik-authenticator-conformance with --user and --password, or --token";
constexpr const char* kWrongSecret = "kit-secret-7f3a9c51e2";

bool Offers(uint32_t mechanism) { return (TheAuthenticator().mechanisms & mechanism) != 0; }

std::vector<Login> RightLogins() {
  const Account& account = TheAccount();
  std::vector<Login> logins;
  if (!account.user.empty() && !account.password.empty()) {
    logins.push_back({CHR_SASL_PLAIN, account.user, account.password});
  }
  if (!account.token.empty()) logins.push_back({CHR_SASL_OAUTHBEARER, "", account.token});
  return logins;
}

// At least one for each offered mechanism.
std::vector<Login> WrongLogins(const std::string& secret = kWrongSecret) {
  std::vector<Login> logins;
  if (Offers(CHR_SASL_PLAIN)) {
    logins.push_back({CHR_SASL_PLAIN, "kit-unknown-user", secret});
    if (!TheAccount().user.empty()) logins.push_back({CHR_SASL_PLAIN, TheAccount().user, secret});
  }
  if (Offers(CHR_SASL_OAUTHBEARER)) logins.push_back({CHR_SASL_OAUTHBEARER, "", secret});
  return logins;
}

std::string Shown(const std::string& text) { return testing::PrintToString(text.substr(0, 32)); }

TEST(Mechanisms, IncludeOneThatTheHostKnows) {
  EXPECT_TRUE(Offers(CHR_SASL_PLAIN | CHR_SASL_OAUTHBEARER)) << "AN-1: mechanisms has no known bit";
}

TEST(Credentials, RightOnesAreAccepted) {
  if (RightLogins().empty()) GTEST_SKIP() << kNeedsAccount;
  LoginDriver driver;
  for (const Login& login : RightLogins()) {
    EXPECT_EQ(driver.Try(login), CHR_OK) << "AN-5, AN-6: the right credentials were not accepted";
  }
}

TEST(Credentials, WrongOnesAreDenied) {
  LoginDriver driver;
  for (const Login& login : WrongLogins()) {
    EXPECT_EQ(driver.Try(login), CHR_E_DENIED) << "AN-6: wrong credentials were not denied";
  }
}

TEST(Credentials, ALargerStructChangesNothing) {
  LoginDriver driver;
  for (const std::vector<Login>& logins : {RightLogins(), WrongLogins()}) {
    for (Login login : logins) {
      const chr_status expected = driver.Try(login);
      login.larger_struct = true;
      EXPECT_EQ(driver.Try(login), expected) << "AN-5: a larger struct_size changed the answer";
    }
  }
}

TEST(Secrets, AreNeverLogged) {
  LoginDriver driver;
  std::vector<std::string> secrets{kWrongSecret};
  for (const Login& login : WrongLogins()) driver.Try(login);
  for (const Login& login : RightLogins()) {
    driver.Try(login);
    if (login.secret.size() >= 12) secrets.push_back(login.secret);  // a shorter one may occur in a line by chance
  }
  driver.Stop(std::chrono::seconds(10));
  for (const std::string& line : driver.Output()) {
    for (const std::string& secret : secrets) {
      EXPECT_EQ(line.find(secret), line.npos) << "AN-9: a log line or a message contains the secret";
    }
  }
}

TEST(Hostile, SecretsAreRefused) {
  LoginDriver driver;
  for (const std::string& secret : HostileStrings()) {
    for (const Login& login : WrongLogins(secret)) {
      EXPECT_LT(driver.Try(login), 0) << "AN-7: accepted the secret " << Shown(secret);
    }
  }
}

TEST(Hostile, UsersAreRefused) {
  if (!Offers(CHR_SASL_PLAIN)) GTEST_SKIP() << "the plugin does not offer PLAIN";
  LoginDriver driver;
  // With the right password, a user that works as a wildcard would be accepted.
  const std::string password = TheAccount().password.empty() ? kWrongSecret : TheAccount().password;
  for (const std::string& user : HostileStrings()) {
    EXPECT_LT(driver.Try({CHR_SASL_PLAIN, user, password}), 0) << "AN-7: accepted the user " << Shown(user);
  }
}

TEST(Hostile, ANulDoesNotEndAString) {
  if (RightLogins().empty()) GTEST_SKIP() << kNeedsAccount;
  LoginDriver driver;
  for (const Login& right : RightLogins()) {
    for (const std::string& suffix : {std::string(1, '\0'), std::string("\0x", 2)}) {
      EXPECT_LT(driver.Try({right.mechanism, right.user, right.secret + suffix}), 0) << "AN-7: a NUL ended the secret";
      if (right.mechanism != CHR_SASL_PLAIN) continue;
      EXPECT_LT(driver.Try({right.mechanism, right.user + suffix, right.secret}), 0) << "AN-7: a NUL ended the user";
    }
  }
}

TEST(Concurrency, OverlappingCallsGetTheirOwnAnswers) {
  LoginDriver driver;
  const auto run = [&] {
    for (int round = 0; round < 8; ++round) {
      std::vector<const LoginDriver::Attempt*> right;
      for (const Login& login : RightLogins()) right.push_back(&driver.Submit(login));
      for (const Login& login : WrongLogins()) EXPECT_LT(driver.Try(login), 0) << "AN-2: accepted a wrong login";
      // Another error is allowed: the plugin may be overloaded.
      for (const auto* attempt : right) EXPECT_NE(driver.Await(*attempt), CHR_E_DENIED) << "AN-2: denied a right login";
    }
  };
  std::vector<std::future<void>> threads(4);
  for (std::future<void>& thread : threads) thread = std::async(std::launch::async, run);
  for (std::future<void>& thread : threads) thread.get();
}

TEST(Stop, DeliversEveryCompletionFirst) {
  for (const int timeout_s : {0, 10}) {
    LoginDriver driver;
    std::vector<const LoginDriver::Attempt*> attempts;
    for (int round = 0; round < 32; ++round) {
      for (const Login& login : WrongLogins()) attempts.push_back(&driver.Submit(login));
    }
    driver.Stop(std::chrono::seconds(timeout_s));
    for (const auto* attempt : attempts) EXPECT_NE(attempt->status, CHR_OK) << "AN-6: stop accepted a wrong login";
  }
}

TEST(Instances, OneWorksAfterAnotherIsDestroyed) {
  LoginDriver driver;
  {
    const LoginDriver other;
  }
  for (const Login& login : WrongLogins()) EXPECT_EQ(driver.Try(login), CHR_E_DENIED) << "PLG-6: instances share state";
}

}  // namespace
}  // namespace chronik_conformance
