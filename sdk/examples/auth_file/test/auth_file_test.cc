// SPDX-License-Identifier: Apache-2.0
// Goal: auth_file decides as its README says, refuses malformed files, and follows replaced ones. The conformance kits
// cover the rules of the ABI.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chronik/sdk/testing/fake_host.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "sdk/examples/auth_file/file_authenticator.h"
#include "sdk/examples/auth_file/file_authorizer.h"

namespace auth_file {
namespace {

using sdk::Decision;
using testing::HasSubstr;
using testing::ThrowsMessage;

// The test vector of RFC 7914, section 11, for the password "passwd".
constexpr const char* kHash =
    " pbkdf2-sha256 1 73616c74 55ac046e56e3089fec1691c22544b605f94185216dde0465e68b9d57c20dacbc\n";

class AuthFile : public testing::Test {
 protected:
  const std::string& Replace(const std::string& text) {
    std::ofstream(path_ + ".new") << text;
    std::filesystem::rename(path_ + ".new", path_);
    return path_;
  }
  sdk::testing::FakeHostSetup Options() const {
    const chr_plugin* plugin = chronik_plugin_main_v1();
    return {.option_table = {plugin->options, plugin->option_count},
            .options = {{"password_file", path_},
                        {"rules_file", path_},
                        {"threads", "1"},
                        {"max_pending", "2"},
                        {"lifetime", "3s"}},
            .simulated_time = true};
  }
  static sdk::Action Write(std::string_view principal, std::string_view topic, uint32_t flags = 0) {
    return {flags, CHR_OPERATION_WRITE, CHR_RESOURCE_TOPIC, topic, principal, "lan", "::1"};
  }
  static chr_status Submit(FileAuthenticator& authenticator, const std::string& user, chr_identity_done raw) {
    return sdk::IdentityDone::Run(raw, [&](sdk::IdentityDone done) {
      authenticator.Authenticate({CHR_SASL_PLAIN, user, "passwd", "lan", "::1"}, std::move(done));
    });
  }
  // "principal lifetime", or the status of a failure.
  static std::string LogIn(FileAuthenticator& authenticator, const std::string& user) {
    auto* promise = new std::promise<std::string>();
    std::future<std::string> answer = promise->get_future();
    const auto record = [](void* ctx, const chr_identity* id) noexcept {
      const std::unique_ptr<std::promise<std::string>> mine(static_cast<std::promise<std::string>*>(ctx));
      mine->set_value(id->status < 0 ? std::to_string(id->status)
                                     : std::string(sdk::ToView(id->principal)) + " " + std::to_string(id->lifetime_ms));
    };
    const chr_status status = Submit(authenticator, user, {record, promise});
    if (status == CHR_PENDING) return answer.get();
    delete promise;
    return std::to_string(status);
  }

  sdk::testing::TempDir dir_;
  const std::string path_ = dir_.path() + "/file";
};

TEST_F(AuthFile, DenyWinsOverAllowAndTheRestIsLeftToTheAcls) {
  const Rules rules(Replace("# comment\n\nallow User:a* * * orders*\ndeny User:al write topic orders-eu\n"));
  EXPECT_EQ(rules.Decide(Write("User:al", "orders-us")), Decision::kAllow);
  EXPECT_EQ(rules.Decide(Write("User:al", "orders-eu")), Decision::kDeny);
  EXPECT_EQ(rules.Decide(Write("User:alice", "orders-eu")), Decision::kAllow);
  EXPECT_EQ(rules.Decide(Write("User:al", "order")), Decision::kAbstain);
  EXPECT_EQ(rules.Decide(Write("User:bob", "orders")), Decision::kAbstain);
}

TEST_F(AuthFile, AWildcardDeniesButNeverAllowsAnUnknownOperation) {
  const Rules rules(Replace("allow * * * *\ndeny User:bob * * *\n"));
  sdk::Action action = Write("User:alice", "orders");
  action.operation = 99;
  EXPECT_EQ(rules.Decide(action), Decision::kAbstain);
  action.principal = "User:bob";
  EXPECT_EQ(rules.Decide(action), Decision::kDeny);
}

TEST_F(AuthFile, AnyResourceNeedsAnAllowRuleThatNoDenyRuleCovers) {
  const Rules rules(
      Replace("allow * write topic ab*\ndeny User:some * * ab\ndeny User:prefix * * a*\ndeny User:all * * *\n"));
  EXPECT_EQ(rules.Decide(Write("User:some", "", CHR_ACTION_ANY_RESOURCE)), Decision::kAllow);
  EXPECT_EQ(rules.Decide(Write("User:prefix", "", CHR_ACTION_ANY_RESOURCE)), Decision::kAbstain);
  EXPECT_EQ(rules.Decide(Write("User:all", "", CHR_ACTION_ANY_RESOURCE)), Decision::kDeny);
}

TEST_F(AuthFile, AMalformedLineIsRefusedWithItsNumber) {
  for (const std::string line :
       {"permit * * * *", "deny * * *", "deny bob * * *", "deny * peek * *", "deny * * queue *", "deny * * * *-eu"}) {
    EXPECT_THAT([&] { return Rules(Replace("\n" + line)); }, ThrowsMessage<sdk::Error>(HasSubstr("file:2: "))) << line;
  }
  const std::string hash(64, '0');
  for (const std::string& line :
       {std::string("bob clear-text"), "bob pbkdf2-sha256 0 00 " + hash, "bob pbkdf2-sha256 1 0g " + hash,
        "bob pbkdf2-sha256 1 00 00" + hash, std::string("alice") + kHash}) {
    EXPECT_THAT([&] { return Passwords(Replace(std::string("alice") + kHash + line)); },
                ThrowsMessage<sdk::Error>(HasSubstr("file:2: ")))
        << line;
  }
}

TEST_F(AuthFile, AFileThatIsNotSetOrCannotBeReadIsRefused) {
  EXPECT_THAT([] { return Passwords(""); }, ThrowsMessage<sdk::Error>(HasSubstr("password_file is not set")));
  EXPECT_THAT([&] { return Rules(path_); }, ThrowsMessage<sdk::Error>(HasSubstr("cannot read")));
  EXPECT_THAT([&] { return Rules(dir_.path()); }, ThrowsMessage<sdk::Error>(HasSubstr("cannot read")));
}

TEST_F(AuthFile, TheNextLoginSeesAReplacedPasswordFileUnlessItIsMalformed) {
  Replace(std::string("alice") + kHash);
  const sdk::testing::FakeHost fake(Options());
  sdk::Host host(fake.raw());
  FileAuthenticator authenticator(host);
  authenticator.Start({});
  EXPECT_EQ(LogIn(authenticator, "alice"), "User:alice 3000");
  Replace(std::string("bob") + kHash);
  EXPECT_EQ(LogIn(authenticator, "alice"), std::to_string(CHR_E_DENIED));
  Replace("malformed\n");
  EXPECT_EQ(LogIn(authenticator, "bob"), "User:bob 3000");
  authenticator.Stop(0);
}

TEST_F(AuthFile, ChecksBeyondMaxPendingAreRefused) {
  Replace(std::string("alice") + kHash);
  const sdk::testing::FakeHost fake(Options());
  sdk::Host host(fake.raw());
  FileAuthenticator authenticator(host);
  authenticator.Start({});
  std::promise<void> release;
  std::shared_future<void> released = release.get_future();
  const chr_identity_done blocking{
      [](void* ctx, const chr_identity*) noexcept { static_cast<std::shared_future<void>*>(ctx)->wait(); }, &released};
  EXPECT_EQ(Submit(authenticator, "alice", blocking), CHR_PENDING);
  EXPECT_EQ(Submit(authenticator, "alice", blocking), CHR_PENDING);
  EXPECT_EQ(Submit(authenticator, "alice", blocking), CHR_E_BUSY);
  release.set_value();
  authenticator.Stop(0);
}

TEST_F(AuthFile, TheTimerLoadsAReplacedRuleFile) {
  Replace("allow * * * *\n");
  sdk::testing::FakeHost fake(Options());
  sdk::Host host(fake.raw());
  FileAuthorizer authorizer(host);
  authorizer.Start({});
  Replace("deny * * * *\n");
  EXPECT_EQ(authorizer.Authorize(Write("User:alice", "orders")), Decision::kAllow);
  fake.Advance(1'000'000'000);
  authorizer.Stop(0);  // waits for the reload that the timer queued
  EXPECT_EQ(authorizer.Authorize(Write("User:alice", "orders")), Decision::kDeny);
}

}  // namespace
}  // namespace auth_file
