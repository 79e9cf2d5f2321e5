// SPDX-License-Identifier: Apache-2.0
// Goal: a link follows its source's topics and offsets, and a promotion neither comes early nor goes back.
// Method: plans and operations, applied to an image.
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "features/links/pure/operations.h"
#include "features/links/pure/planner.h"
#include "features/links/pure/topic_configs.h"
#include "kernel/metadata/apply.h"
#include "kernel/metadata/image_editor.h"
#include "kernel/metadata/link_claims.h"

namespace chronik::link {
namespace {

using metadata::LinkPhase;

const std::vector kGroupConfigs{metadata::ConsumerGroupConfigs()};

struct PlannerTest : testing::Test {
  PlannerTest() {
    metadata::ImageEditor editor(*image);
    editor.SetClusterVersion(metadata::kOldestClusterVersion);
    editor.PutTopic(
        std::make_shared<metadata::Topic>(metadata::Topic{TopicId{{1}},
                                                          "t",
                                                          {{GroupId(2), {NodeId(1)}, {}}},
                                                          metadata::ConfigsOf({"l", "id", LinkPhase::kCopying}),
                                                          ""}));
    image = editor.Publish();
    EXPECT_TRUE(Apply({metadata::ChangeClients{{metadata::CreateLink({"l", "host:1"})}}}).ok());
    source.topics["t"] = {"id", 1};
  }

  Status Apply(const std::vector<metadata::Command>& commands) {
    for (const metadata::Command& command : commands) {
      const auto applied = metadata::Apply(*image, command);
      if (!applied.ok()) return applied.error();
      image = applied->image;
    }
    return {};
  }
  bool Operate(Operation::Kind kind) {
    const auto commands = PlanOperation({kind, "l"}, *image);
    return commands.ok() && Apply(*commands).ok();
  }
  metadata::Link link() const { return metadata::LinkOf("l", *image->clients().links.Find("l")); }
  LinkPhase phase() const { return metadata::TopicLinkOf(image->FindTopic("t")->configs).phase; }

  Plan Round() {
    EXPECT_TRUE(Apply(PlanPhases(link(), *image, reports)).ok());
    Plan plan = planner.OnCatalog({link(), *image, source, reports, {}, now, kGroupConfigs});
    EXPECT_TRUE(Apply(plan.commands).ok());
    for (const auto& request : plan.offsets) planner.offsets().OnCopied(request, reply);
    return plan;
  }
  LinkPhase Settle() {
    for (int i = 0; i < 5; ++i) Round();
    return phase();
  }

  metadata::ImagePtr image = metadata::MetadataImage::Empty();
  Catalog source;
  Reports reports;
  CopyReport& report = reports.copies[GroupId(2)] = {.end = Offset(50), .lag = 0, .drained = true};
  Offset& committed = source.groups["g"][{"t", 0}].offset;
  Planner planner;
  Instant now;
  groups::CopyOffsetsReply reply;
};

TEST_F(PlannerTest, OffsetsAreSentInEveryRoundAndNeverPassTheCopy) {
  committed = Offset(70);
  EXPECT_EQ(Round().offsets.at(0).partitions.at(0).offset, 50);
  EXPECT_EQ(Round().offsets.at(0).partitions.at(0).offset, 50) << "it may have been deleted here";
  committed = Offset(5);
  EXPECT_EQ(Round().offsets.at(0).partitions.at(0).offset, 5);
}

TEST_F(PlannerTest, NoOffsetComesFromASourceThatIsNotCompared) {
  report.lag = -1;
  EXPECT_TRUE(Round().offsets.empty());
  EXPECT_FALSE(Round().whole);
}

TEST_F(PlannerTest, AGroupThatRunsOnBothSidesIsNamed) {
  Round();
  ++committed;
  reply.own = 1;
  Round();
  EXPECT_TRUE(planner.offsets().Notes().empty()) << "its last commit at the source may arrive after it has moved";
  ++committed;
  Round();
  EXPECT_EQ(planner.offsets().Notes().size(), 1U);
  reply.own = 0;
  ++committed;
  Round();
  EXPECT_TRUE(planner.offsets().Notes().empty());
}

TEST_F(PlannerTest, GroupConfigsFollowTheSourceUntilTheyAreSetHereOrTheGroupMoves) {
  const std::string name = "consumer.session.timeout.ms";
  const auto copied = [&](const std::string& value) {
    source.group_configs["g"][name] = value;
    Settle();
    return *image->clients().group_configs.Find("g");
  };
  const auto set_here = [&](const std::optional<std::string>& value) {
    EXPECT_TRUE(Apply({metadata::ChangeClients{{metadata::ChangeGroupConfigs{"g", {{name, value}}}}}}).ok());
  };
  source.group_configs["g"]["unknown"] = "1";
  EXPECT_EQ(copied("50000"), (metadata::ConfigMap{{name, "50000"}}));
  EXPECT_EQ(copied("51000").at(name), "51000");
  set_here("59000");
  EXPECT_EQ(copied("52000").at(name), "59000");
  EXPECT_EQ(Round().remarks.notes.size(), 2U);
  set_here(std::nullopt);
  EXPECT_EQ(copied("53000").at(name), "53000");
  reply.own = 1;
  ++committed;
  Round();
  EXPECT_EQ(copied("54000").at(name), "53000");
}

TEST_F(PlannerTest, ATopicThatWasRestoredAtTheSourceIsNamedWithTheWayOut) {
  source.topics["t"].id = "other";
  EXPECT_NE(Round().remarks.problems.at(0).find("restored at the source; delete it here"), std::string::npos);
}

TEST_F(PlannerTest, APromotionWaitsForEverything) {
  ASSERT_TRUE(Operate(Operation::Kind::kPromote));
  for (int i = 0; i < 5; ++i, ++committed) Round();
  const auto topics = source.topics;
  for (const auto& obstruct : std::vector<std::function<void()>>{
           [&] { report.drained = false; }, [&] { source.problems = {"unread"}; },
           [&] { source.topics["t"].partitions = 2; }, [&] { source.topics["t"].id = "other"; },
           [&] { source.topics["new"] = {"new", 1}; }}) {
    obstruct();
    EXPECT_EQ(Settle(), LinkPhase::kDraining);
    report.drained = true;
    source.problems.clear();
    source.topics = topics;
  }
  ASSERT_TRUE(Operate(Operation::Kind::kResume));
  EXPECT_EQ(Settle(), LinkPhase::kCopying);
  ASSERT_TRUE(Operate(Operation::Kind::kPromote));
  EXPECT_EQ(Settle(), LinkPhase::kSealing);
  EXPECT_FALSE(Operate(Operation::Kind::kResume));
  EXPECT_FALSE(Operate(Operation::Kind::kDelete));
  report.sealed = true;
  EXPECT_EQ(Settle(), LinkPhase::kPromoted);
  ASSERT_TRUE(Apply({metadata::SetLinkPhase(TopicId{{1}}, LinkPhase::kDraining)}).ok());
  EXPECT_EQ(phase(), LinkPhase::kPromoted);
  EXPECT_TRUE(Operate(Operation::Kind::kDelete));
  EXPECT_EQ(image->clients().links.size(), 0U);
}

TEST_F(PlannerTest, NoClientRemovesTheLinkFromATopic) {
  for (const bool replace : {false, true}) {
    ASSERT_TRUE(Apply({metadata::SetTopicConfigs{TopicId{{1}}, {}, {"link.phase"}, {}, replace}}).ok());
    EXPECT_EQ(phase(), LinkPhase::kCopying);
  }
}

TEST(FollowConfigs, CopiesWhatConcernsTheData) {
  std::vector<std::string> notes;
  const Catalog::Topic source{"id",
                              1,
                              {{"retention.ms", {"604800000", true}},
                               {"compression.type", {"producer", true}},
                               {"segment.ms", {"5000"}},
                               {"min.insync.replicas", {"3"}},
                               {"link.phase", {"promoted"}}}};
  const auto change = FollowConfigs("t", source, {{"compression.type", "lz4"}, {"storage.class", "fast"}}, {}, notes);
  EXPECT_EQ(change.set, (metadata::ConfigMap{{"retention.ms", "604800000"}, {"segment.ms", "5000"}}));
  EXPECT_EQ(change.remove, std::vector<std::string>{"compression.type"});
  EXPECT_EQ(notes.size(), 2U);
}

TEST(FollowConfigs, CopiesADefaultThatDiffersHere) {
  std::vector<std::string> notes;
  const Catalog::Topic source{"id", 1, {{"message.timestamp.difference.max.ms", {"9223372036854775807", true}}}};
  EXPECT_EQ(FollowConfigs("t", source, {}, {}, notes).set,
            (metadata::ConfigMap{{"message.timestamp.after.max.ms", "9223372036854775807"}}));
}

TEST(FollowConfigs, LeavesThePolicyOfAProtectedCopy) {
  std::vector<std::string> notes;
  const Catalog::Topic source{"id", 1, {{"cleanup.policy", {"compact"}}}};
  EXPECT_EQ(FollowConfigs("t", source, {{"deletion.protection", "true"}}, {}, notes).set, metadata::ConfigMap());
  EXPECT_EQ(notes.size(), 1U);
}

TEST_F(PlannerTest, ABadTopicHoldsUpNoOther) {
  source.topics["never-created"] = {"new", 1};
  source.unread_topics = {"forbidden"};
  ASSERT_TRUE(Operate(Operation::Kind::kPromote));
  EXPECT_EQ(Settle(), LinkPhase::kDraining);
  now += kStuckAfter;
  EXPECT_EQ(Settle(), LinkPhase::kSealing);
  EXPECT_EQ(link().state, metadata::LinkState::kPromoting);
  EXPECT_FALSE(Round().whole);
}

TEST_F(PlannerTest, TheNameOfADeletedCopyIsTheLinksWhileTheSourceHasIt) {
  ASSERT_TRUE(Apply({metadata::DeleteTopic{TopicId{{1}}}}).ok());
  EXPECT_EQ(Round().topics.size(), 1U);
  EXPECT_TRUE(IsNameClaimed(*image, "t"));
  source.topics.clear();
  Round();
  EXPECT_FALSE(IsNameClaimed(*image, "t"));
}

TEST_F(PlannerTest, APromotedTopicStaysDeletedUntilItIsHandedBack) {
  ASSERT_TRUE(
      Apply({metadata::SetLinkPhase(TopicId{{1}}, LinkPhase::kPromoted), metadata::DeleteTopic{TopicId{{1}}}}).ok());
  metadata::ClientState from_snapshot;
  for (const auto& command : image->clients().AsCommands()) ASSERT_TRUE(from_snapshot.Apply(command).ok());
  EXPECT_EQ(from_snapshot.claims.Find("l")->topics.at("t"), metadata::Owner::kCluster);
  EXPECT_TRUE(Round().topics.empty());
  ASSERT_TRUE(Apply(*PlanOperation({Operation::Kind::kResume, "l", {"t"}}, *image)).ok());
  EXPECT_EQ(Round().topics.size(), 1U);
}

TEST(Cuts, ManyFitIntoConfigs) {
  const std::vector cuts(1234, metadata::Cut{Offset(INT64_MAX - 1), Offset(INT64_MAX), UINT32_MAX});
  const metadata::ConfigMap configs = ConfigsOfCuts(cuts);
  EXPECT_EQ(metadata::CutsOf(configs), cuts);
  EXPECT_LE(configs.begin()->second.size(), metadata::kMaxConfigValueBytes);
  EXPECT_TRUE(metadata::CutsOf({{"link.cut.0", "1:2:3,4:x"}}).empty());
}

}  // namespace
}  // namespace chronik::link
