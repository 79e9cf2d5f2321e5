// SPDX-License-Identifier: Apache-2.0
// Goal: mapping rules mean what they mean in Kafka. Method: rules of each form, on subjects that match and that do not.
#include "kernel/security/principal_mapper.h"

#include <gtest/gtest.h>

namespace chronik::security {
namespace {

std::string Mapped(const std::string& rules, const std::string& subject) {
  return PrincipalMapper::Parse(rules)->PrincipalOf(subject).value_or("refused");
}

TEST(PrincipalMapper, TheFirstRuleThatMatchesTheWholeSubjectApplies) {
  const std::string rules = " RULE:^CN=(.*?),OU=Apps.*$/$1/L ,\n RULE:CN=(.*?),OU=(\\w*)/$1@$2/U,DEFAULT";
  EXPECT_EQ(Mapped(rules, "CN=Billing,OU=Apps,O=X"), "User:billing");
  EXPECT_EQ(Mapped(rules, "CN=ann,OU=ops"), "User:ANN@OPS");
  EXPECT_EQ(Mapped(rules, "CN=ann,OU=ops,O=X"), "User:CN=ann,OU=ops,O=X");
  EXPECT_EQ(Mapped("RULE:CN=a|CN=b/x/", "CN=a,O=Evil"), "refused");
}

TEST(PrincipalMapper, EscapesAndMissingGroupsAreText) {
  EXPECT_EQ(Mapped(R"(RULE:CN=a\/(.*)/$1\/$2\$1\\/)", "CN=a/b"), R"(User:b/$2$1\)");
  EXPECT_EQ(Mapped("RULE:CN=(.*)//,DEFAULT", "CN=a"), "refused");
}

TEST(PrincipalMapper, MalformedRulesAreRefused) {
  for (const char* rules :
       {"", "default", "RULE:a/b", "RULE:(/b/", "RULE:a)(b/c/", "RULE:a/b/X", "DEFAULT,", "RULE:a/b\\"})
    EXPECT_FALSE(PrincipalMapper::Parse(rules).ok()) << rules;
}

TEST(PrincipalMapper, CaseIsMappedAsInJava) {
  EXPECT_EQ(PrincipalMapper::Parse("RULE:CN=(.*)/$1/L")->PrincipalOf("CN=MÜHLE"), "User:mühle");
  EXPECT_EQ(PrincipalMapper::Parse("RULE:CN=(.*)/$1/U")->PrincipalOf("CN=straße"), "User:STRASSE");
}

}  // namespace
}  // namespace chronik::security
