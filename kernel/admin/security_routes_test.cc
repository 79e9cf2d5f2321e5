// SPDX-License-Identifier: Apache-2.0
// Goal: the routes for users and ACLs change the metadata as requested, and every change is audited without secrets.
// Method: the routes without sockets, on a standalone broker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kernel/admin/test_routes.h"
#include "kernel/security/scram.h"

namespace chronik::admin {
namespace {

class SecurityRoutesTest : public RoutesTest {
 protected:
  unsigned CountAcls(const std::string& query = "") {
    EXPECT_EQ(Send("GET", "/v1/acls" + query), 200U) << last_.body;
    return ParseObject(last_.body)["acls"].size();
  }
  metadata::ClientState::Credentials Stored(const std::string& user) {
    const auto* const stored = Image()->clients().users.Find(user);
    return stored != nullptr ? *stored : metadata::ClientState::Credentials();
  }
  void SetUp() override {
    in_cluster_ = false;
    Start(1);
    Until([this] { return Started(1); });
  }
  void TearDown() override {
    EXPECT_THAT(responses_, testing::Not(testing::HasSubstr("s3cret")));
    for (const auto& event : events_)
      EXPECT_THAT(event.request + event.detail + event.result, testing::Not(testing::HasSubstr("s3cret")));
  }
};

constexpr const char* kTwoAcls = R"({"acls": [
  {"principal": "User:CN=a/b", "permission": "allow", "operation": "Read", "resource_type": "topic",
   "resource_name": "t", "pattern_type": "prefixed"},
  {"principal": "User:b", "permission": "deny", "operation": "all", "resource_type": "group", "resource_name": "g",
   "host": "10.0.0.0/8"}]})";

TEST_F(SecurityRoutesTest, AUserIsCreatedChangedAndDeleted) {
  ASSERT_EQ(Post("/v1/users/create", R"({"name": "a/b", "password": "s3cret"})"), 200U) << last_.body;
  const auto first = Stored("a/b");
  ASSERT_EQ(first.size(), 2U);
  EXPECT_NE(first.begin()->second.salt, first.rbegin()->second.salt);
  EXPECT_EQ(Post("/v1/users/create", R"({"name": "a/b", "password": "s3cret2"})"), 409U);
  EXPECT_TRUE(security::IsPassword(Stored("a/b"), "s3cret"));
  EXPECT_EQ(Post("/v1/users/set-password", R"({"name": "a/b", "password": "s3cret2"})"), 200U);
  EXPECT_TRUE(security::IsPassword(Stored("a/b"), "s3cret2"));
  EXPECT_FALSE(security::IsPassword(Stored("a/b"), "s3cret"));
  EXPECT_EQ(Send("GET", "/v1/users"), 200U);
  EXPECT_EQ(ParseObject(last_.body),
            ParseObject(R"({"users": [{"name": "a/b", "mechanisms": ["SCRAM-SHA-256", "SCRAM-SHA-512"]}]})"));
  EXPECT_EQ(Post("/v1/users/delete", R"({"name": "a/b"})"), 200U);
  EXPECT_TRUE(Stored("a/b").empty());
  EXPECT_EQ(Post("/v1/users/delete", R"({"name": "a/b"})"), 404U);
  EXPECT_EQ(Post("/v1/users/set-password", R"({"name": "a/b", "password": "s3cret"})"), 404U);
  ASSERT_EQ(events_.size(), 6U);
  EXPECT_EQ(events_[1].detail + ": " + events_[1].result, "create user 'a/b': user_exists");
}

TEST_F(SecurityRoutesTest, InvalidUserRequestsChangeNothing) {
  for (const char* body :
       {"", "s3cret", R"({"name": "a"})", R"({"name": "a", "password": ""})", R"({"name": "a", "password": 1})",
        R"({"name": "a", "password": "s3cret\u0000"})", R"({"name": "", "password": "s3cret"})",
        R"({"name": "a\u0000", "password": "s3cret"})", R"({"name": "a", "password": "x", "s3cret": 1})",
        R"({"name": "a", "hashes": []})", R"({"name": "a", "hashes": ["s3cret"]})", R"({"name": "a", "hashes": [1]})"})
    EXPECT_EQ(Post("/v1/users/create", body), 400U) << body;
  const std::string name(security::kMaxUserBytes + 1, 'n');
  EXPECT_EQ(Post("/v1/users/create", R"({"password": "s3cret", "name": ")" + name + "\"}"), 400U);
  EXPECT_TRUE(Stored("a").empty());
}

TEST_F(SecurityRoutesTest, APasswordSentToAnotherRouteIsNotAudited) {
  const std::string body = R"({"name": "a", "password": "s3cret"})";
  EXPECT_EQ(Post("/v1/user?password=s3cret", body), 404U);
  EXPECT_EQ(Post("/v1/users", body), 405U);
  EXPECT_EQ(Post("/v1/brokers/1/decommission", body), 400U);
  EXPECT_EQ(events_.size(), 3U);
}

TEST_F(SecurityRoutesTest, AclsAreCreatedFoundAndDeleted) {
  ASSERT_EQ(Post("/v1/acls/create", kTwoAcls), 200U) << last_.body;
  EXPECT_EQ(CountAcls(), 2U);
  EXPECT_EQ(CountAcls("?principal=User%3ACN%3Da%2Fb"), 1U);
  EXPECT_EQ(CountAcls("?pattern_type=match&resource_name=t1"), 1U);
  EXPECT_EQ(Post("/v1/acls/delete", R"({"filters": [{"principal": "User:b"}, {"resource_name": "g"}]})"), 200U);
  EXPECT_EQ(events_.back().detail, "deny User:b from 10.0.0.0/8 to all literal group 'g'");
  EXPECT_EQ(CountAcls(), 1U);
  EXPECT_EQ(Post("/v1/acls/delete", R"({"filters": [{}], "all": true})"), 200U);
  EXPECT_EQ(CountAcls(), 0U);
}

TEST_F(SecurityRoutesTest, InvalidAclRequestsChangeNothing) {
  ASSERT_EQ(Post("/v1/acls/create", kTwoAcls), 200U);
  for (const char* body : {"", R"({"filters": []})", R"({"filters": [{}]})", R"({"filters": [{}], "all": "yes"})",
                           R"({"filters": [{"operation": "any"}]})", R"({"filters": [{"principal": null}]})",
                           R"({"filters": [{"principal": "User:b", "topic": "t"}]})", R"({"filters": [1]})"})
    EXPECT_EQ(Post("/v1/acls/delete", body), 400U) << body;
  EXPECT_EQ(Post("/v1/acls/create", R"({"acls": [{"principal": "User:c"}]})"), 400U);
  EXPECT_THAT(last_.body, testing::HasSubstr("'permission'"));
  EXPECT_EQ(Send("GET", "/v1/acls?operation=fly"), 400U);
  EXPECT_THAT(last_.body, testing::HasSubstr("'fly'"));
  EXPECT_EQ(CountAcls(), 2U);
}

}  // namespace
}  // namespace chronik::admin
