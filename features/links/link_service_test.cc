// SPDX-License-Identifier: Apache-2.0
// Goal: the drivers of a link copy a topic, report a failing source, and hold no session while the link is paused.
// Method: the service on test threads and a virtual clock, with a scripted source; no process, socket or plugin.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "features/links/link_service.h"
#include "kernel/broker/test_broker.h"
#include "kernel/records/assign.h"
#include "kernel/records/builder.h"

namespace chronik::link {
namespace {

using namespace std::chrono_literals;

struct Script {
  Offset end{3};
  bool down = false;
};

// A topic "t" with one record in each batch.
class ScriptedSession final : public Session {
 public:
  ScriptedSession(Executor& home, std::shared_ptr<Script> script) : home_(home), script_(std::move(script)) {}

  void Fetch(FetchRequest request, Callback<std::vector<Fetched>> done) override {
    Fetched fetched{.route = 1, .end = script_->end};
    if (const Offset offset = request.positions.at(0).offset; script_->down) {
      fetched.error = Error{ErrorCode::kTimedOut, "the source is down"};
    } else if (offset < fetched.end) {
      records::BatchBuilder batch({});
      batch.Add(WallTime(), std::nullopt, AsBytes("value"));
      fetched.batches = batch.Build();
      records::AssignOffsets({fetched.batches.unsafe_mutable_data(), fetched.batches.size()}, offset, 1);
    }
    home_.Schedule(100ms, [fetched, done = std::move(done)]() mutable { done({fetched}); });
  }
  void Describe(Callback<Result<Catalog>> done) override {
    Catalog catalog;
    catalog.cluster_id = "source";
    catalog.topics["t"] = {"id", 1};
    AnswerOn(home_, std::move(done))(catalog);
  }

 private:
  Executor& home_;
  const std::shared_ptr<Script> script_;
};

struct LinkServiceTest : testing::Test {
  LinkServiceTest() {
    const auto open = [this](const metadata::Link&) {
      return std::make_unique<ScriptedSession>(*node.shards[0], script);
    };
    node.Start([&](broker::BrokerNode& made) { service = &made.AddService<LinkService>(open, uint64_t{1} << 20); });
    service->Create({.name = "l", .source = "source:9092", .topics = "t"}, false, [](const auto&) {});
    node.threads.Advance(5s);
  }

  void Operate(Operation::Kind kind) {
    service->Operate({kind, "l"}, [](const Status& status) { EXPECT_TRUE(status.ok()); });
    node.threads.Advance(10s);
  }
  Offset CopiedEnd() const {
    return node.broker->replica(node.image().FindTopic("t")->partitions[0].group)->high_watermark();
  }
  std::string Findings() const {
    std::string kinds;
    for (const model::Finding& finding : service->Findings()) kinds += finding.kind;
    return kinds;
  }

  std::shared_ptr<Script> script = std::make_shared<Script>();
  broker::TestBroker node;
  LinkService* service = nullptr;
};

TEST_F(LinkServiceTest, AFailingSourceIsReportedAfterAWhileAndTheCopyGoesOn) {
  *script = {Offset(5), true};
  node.threads.Advance(kStuckAfter / 2);
  EXPECT_EQ(Findings(), "");
  node.threads.Advance(kStuckAfter);
  EXPECT_EQ(Findings(), "link_stuck");
  EXPECT_EQ(CopiedEnd(), Offset(3));
  script->down = false;
  node.threads.Advance(5s);
  EXPECT_EQ(Findings(), "");
  EXPECT_EQ(CopiedEnd(), Offset(5));
}

TEST_F(LinkServiceTest, APauseClosesAllSessionsAndAPromotionCopiesTheRest) {
  Operate(Operation::Kind::kPause);
  EXPECT_EQ(script.use_count(), 1);
  EXPECT_EQ(Findings(), "link_paused");
  script->end = Offset(9);
  Operate(Operation::Kind::kResume);
  script->end = Offset(12);
  Operate(Operation::Kind::kPromote);
  EXPECT_EQ(metadata::TopicLinkOf(node.image().FindTopic("t")->configs).phase, metadata::LinkPhase::kPromoted);
  EXPECT_EQ(CopiedEnd(), Offset(12));
  EXPECT_EQ(script.use_count(), 1);
}

}  // namespace

}  // namespace chronik::link
