// SPDX-License-Identifier: Apache-2.0
// Goal: only the right secret, presented in the right order, authenticates a session. Method: the exchange of RFC 7677,
// and variations of it and of PLAIN and OAUTHBEARER.
#include "kernel/security/session.h"

#include <gtest/gtest.h>

#include "kernel/metadata/image_editor.h"
#include "kernel/security/crypto.h"

namespace chronik::security {
namespace {

using namespace std::string_literals;
using std::chrono::seconds;

constexpr std::string_view kServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
constexpr std::string_view kFirst = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
constexpr std::string_view kFinal =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

metadata::ImagePtr ImageWithUser(bool exists, uint64_t version) {
  static const metadata::ScramCredential kPencil =
      CredentialOfPassword(metadata::ScramMechanism::kSha256, "pencil", *DecodeBase64("W22ZaJ0SNY7soEsUEjb6gQ=="));
  metadata::ClientState clients;
  if (exists) clients.users.Put("user", {{metadata::ScramMechanism::kSha256, kPencil}});
  metadata::ImageEditor editor(*metadata::MetadataImage::Empty());
  editor.SetClients(std::move(clients));
  editor.SetVersion(version);
  return editor.Publish();
}

class SessionTest : public testing::Test {
 protected:
  Session::Step Start(Session& session, Mechanism mechanism, std::string_view message, Duration lifetime = {}) {
    EXPECT_TRUE(session.Begin({mechanism, false, std::string(kServerNonce), lifetime}).ok());
    return session.Feed(message, *image_, now_);
  }
  Session::Step Scram(std::string_view first, std::string_view last) {
    Session session("SASL", "::1", true);
    const Session::Step step = Start(session, Mechanism::kScramSha256, first);
    return std::holds_alternative<Error>(step) ? step : session.Feed(last, *image_, now_);
  }
  Session::Step Bearer(const Identity& identity, Duration lifetime = {}, const std::string& header = "n,,") {
    const Session::Step step =
        Start(session_, Mechanism::kOAuthBearer, header + "\1auth=Bearer token\1x=y\1\1", lifetime);
    EXPECT_EQ(std::get<Credentials>(step).secret, "token");
    return session_.OnChecked(identity, now_);
  }
  bool Usable() { return session_.CheckUsable(*image_, now_).ok(); }

  metadata::ImagePtr image_ = ImageWithUser(true, 1);
  Instant now_{std::chrono::hours(1)};
  Session session_{"SASL", "::1", true};
};

TEST_F(SessionTest, TheExchangeOfTheRfcSucceedsAndEndsWithItsUser) {
  EXPECT_EQ(std::get<Session::Challenge>(Start(session_, Mechanism::kScramSha256, kFirst)).message,
            "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  EXPECT_FALSE(session_.identified());
  EXPECT_EQ(std::get<Session::Success>(session_.Feed(kFinal, *image_, now_)).message,
            "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_EQ(session_.principal(), "User:user");
  EXPECT_TRUE(Usable());
  image_ = ImageWithUser(false, 2);
  EXPECT_FALSE(Usable());
}

TEST_F(SessionTest, EveryChangedByteOfAScramExchangeFails) {
  for (size_t i = 0; i < kFirst.size() + kFinal.size(); ++i) {
    std::string first(kFirst);
    std::string last(kFinal);
    (i < first.size() ? first[i] : last[i - first.size()]) ^= 1;
    EXPECT_TRUE(std::holds_alternative<Error>(Scram(first, last))) << first << ' ' << last;
  }
  // Only the check of the channel binding notices this, since the proof does not cover the first header.
  EXPECT_TRUE(std::holds_alternative<Error>(Scram("y" + std::string(kFirst.substr(1)), kFinal)));
}

TEST_F(SessionTest, ARecordedScramExchangeCannotBeReplayed) {
  ASSERT_TRUE(session_.Begin({Mechanism::kScramSha256, false, "another"}).ok());
  (void)session_.Feed(kFirst, *image_, now_);
  EXPECT_EQ(std::get<Error>(session_.Feed(kFinal, *image_, now_)).message, "the nonce is not that of this exchange");
}

TEST_F(SessionTest, AnUnknownUserGetsAStableChallenge) {
  const auto challenge = [this](const std::string& user) {
    Session session("SASL", "::1", true);
    return std::get<Session::Challenge>(Start(session, Mechanism::kScramSha512, "n,,n=" + user + ",r=x")).message;
  };
  EXPECT_EQ(challenge("a=2Cb"), challenge("a=2Cb"));
  EXPECT_NE(challenge("a=2Cb"), challenge("other"));
}

TEST_F(SessionTest, PlainPassesTheStoredCredentialsOn) {
  const auto credentials = std::get<Credentials>(Start(session_, Mechanism::kPlain, "user\0user\0pencil"s));
  EXPECT_TRUE(IsPassword(credentials.stored, credentials.secret));
  EXPECT_FALSE(IsPassword(credentials.stored, "pencil "));
  EXPECT_FALSE(IsPassword({}, ""));
  for (const std::string& bad :
       {""s, "user\0pencil"s, "\0user\0"s, "\0\0pencil"s, "admin\0user\0pencil"s, "\0user\0a\0b"s})
    EXPECT_FALSE(ParsePlain(bad).ok());
}

TEST_F(SessionTest, NothingIsUsableBeforeOrAfterAFailure) {
  EXPECT_FALSE(Usable());
  EXPECT_EQ(session_.state(), Session::State::kFailed);
  EXPECT_FALSE(session_.Begin({}).ok());
  EXPECT_TRUE(std::holds_alternative<Error>(session_.OnChecked(Identity{"User:a"}, now_)));
  EXPECT_FALSE(session_.identified());
}

TEST_F(SessionTest, ASessionLastsAsLongAsItsTokenAndTheLimitAllow) {
  EXPECT_EQ(std::get<Session::Success>(Bearer({"User:a", seconds(60)}, seconds(10))).lifetime, seconds(10));
  now_ += seconds(11);
  EXPECT_EQ(std::get<Session::Success>(Bearer({"User:a", seconds(5)})).lifetime, seconds(5));
  now_ += seconds(4);
  EXPECT_TRUE(Usable());
  now_ += seconds(1);
  EXPECT_FALSE(Usable());
}

TEST_F(SessionTest, ReauthenticationKeepsThePrincipal) {
  (void)Bearer({"User:a"});
  EXPECT_TRUE(std::holds_alternative<Error>(Bearer({"User:admin"})));
  EXPECT_EQ(session_.principal(), "User:a");
  EXPECT_FALSE(Usable());
}

TEST_F(SessionTest, ReauthenticationKeepsTheMechanism) {
  (void)Bearer({"User:a"});
  EXPECT_FALSE(session_.Begin({Mechanism::kPlain}).ok());
}

TEST_F(SessionTest, ATokenCannotActAsSomebodyElse) {
  EXPECT_TRUE(std::holds_alternative<Error>(Bearer({"User:a"}, {}, "n,a=admin,")));
}

TEST_F(SessionTest, AnEmptyPrincipalOfAPluginIsRefused) { EXPECT_TRUE(std::holds_alternative<Error>(Bearer({""}))); }

}  // namespace
}  // namespace chronik::security
