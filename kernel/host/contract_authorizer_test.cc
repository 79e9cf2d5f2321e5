// SPDX-License-Identifier: Apache-2.0
// Goal: the layer passes decisions on, and turns anything else into a denial that names the rule.
#include "kernel/host/contract_authorizer.h"

#include "kernel/host/contract_test_support.h"

namespace chronik::host {
namespace {

class ContractAuthorizerTest : public ContractTest {
 protected:
  int32_t Authorize(int32_t answer) {
    answer_ = answer;
    const chr_action action{};
    return ContractAuthorizer::Table().authorize(&checked_, &action);
  }

  int32_t answer_ = 0;
  ContractAuthorizer checked_{
      {sizeof(chr_authorizer), 0, [](void* self, const chr_action*) noexcept { return *static_cast<int32_t*>(self); }},
      &answer_,
      &monitor_};
};

TEST_F(ContractAuthorizerTest, DecisionsPassUnchanged) {
  for (const int32_t decision : {CHR_DECISION_DENY, CHR_DECISION_ALLOW, CHR_DECISION_ABSTAIN}) {
    EXPECT_EQ(Authorize(decision), decision);
  }
  EXPECT_EQ(Log(), "");
}

TEST_F(ContractAuthorizerTest, AnotherValueDenies) {
  for (const int32_t value : {3, CHR_E_DENIED}) {
    EXPECT_EQ(Authorize(value), CHR_DECISION_DENY);
    EXPECT_THAT(TakeLog(), testing::HasSubstr(Broke("AZ-1", "authorize")));
  }
}

TEST_F(ContractAuthorizerTest, ACallAfterStopDenies) {
  checked_.Stopped();
  EXPECT_EQ(Authorize(CHR_DECISION_ALLOW), CHR_DECISION_DENY);
  EXPECT_THAT(Log(), testing::HasSubstr(HostBroke("PLG-8", "authorize")));
}

}  // namespace
}  // namespace chronik::host
