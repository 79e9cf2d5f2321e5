// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/replacement.h"

#include <gtest/gtest.h>

#include "kernel/stores/catalog.h"

namespace chronik::stores {
namespace {

TEST(ReplacementTest, EveryLogThatMayBeTheOnlyOneIsNamedAndNotDeleted) {
  using enum model::StoreState;
  for (const model::StoreState state : {kHung, kFailed, kMissing, kEmpty, kOld, kForeign}) {
    for (unsigned bits = 0; bits < 16; ++bits) {
      SCOPED_TRACE(NameOf(state) + std::to_string(bits));
      const ReplacedStore::Log log{GroupId(7), "group 7", (bits & 1U) != 0, (bits & 2U) != 0, (bits & 4U) != 0};
      const bool ahead = (bits & 8U) != 0;
      const Replacement plan = PlanReplacement({state, ahead, {log}});
      const bool only = !log.expendable && (log.assigned || (log.present && state == kOld && ahead));
      EXPECT_EQ(plan.loss.find("group 7") != std::string::npos, only || (state == kForeign && log.present));
      const bool stays = log.present && (state == kForeign ? !log.expendable : only && state == kOld);
      EXPECT_EQ(plan.kept.size() + plan.set_aside.size(), stays ? 1U : 0U);
      EXPECT_LE(plan.kept.size() + plan.set_aside.size() + plan.deleted.size(), 1U);
      EXPECT_EQ(plan.kept.size() + plan.renewed.size(), log.assigned ? 1U : 0U);
    }
  }
}

TEST(ReplacementTest, TheCatalogKeepsItsFirstFormatUnlessALogIsSetAside) {
  Catalog catalog{{"a", {.label = {1, 2}, .pins = {GroupId(3)}}}, {"b", {}}};
  const Bytes before = EncodeCatalog(catalog);
  EXPECT_EQ(static_cast<int>(*before.data()), 1);
  catalog["a"].set_aside = {GroupId(5), GroupId(900)};
  EXPECT_EQ(*DecodeCatalog(EncodeCatalog(catalog)), catalog);
}

}  // namespace
}  // namespace chronik::stores
