// SPDX-License-Identifier: Apache-2.0
// Goal: nodes with one list of founders end in one cluster, whatever the order of their starts and messages, and join
// the cluster of a node that has data if it appears within the grace period. Method: seeded runs of the pure state
// machines, over a network that delays messages and connections.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <vector>

#include "kernel/membership/admission.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/model/settings.h"

namespace chronik::membership {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Standing = model::JoinResponse::Standing;

constexpr seconds kGrace(30);
const std::vector<NodeId> kThree{NodeId(1), NodeId(2), NodeId(3)};

Bootstrap::Options OptionsOf(NodeId self, std::vector<NodeId> founders, Duration timeout = seconds(300)) {
  return {.self = self,
          .incarnation = 100 + self.value,
          .founders = std::move(founders),
          .grace = kGrace,
          .timeout = timeout};
}

class Founding {
 public:
  Founding(unsigned seed, size_t size) : random_(seed) {
    for (uint64_t id = 1; id <= size; ++id) founders_.emplace_back(id);
  }

  // Starts the node at a random time within `latest`. `old`: it has run alone, and needs a while to load its metadata.
  void Add(NodeId id, Duration latest, bool old) {
    After(latest, [this, id, old] {
      Node& node = nodes_[id];
      node.life.incarnation = 100 + id.value;
      if (old) {
        node.life = {node.life.incarnation, 0, {id}, true};
        After(seconds(3), [&node] { node.serves = true; });
      } else {
        node.bootstrap.emplace(OptionsOf(id, founders_), now_);
        Tick(id);
      }
      for (const auto& other : nodes_) {
        if (other.first == id) continue;
        Connect(id, other.first);
        Connect(other.first, id);
      }
    });
  }

  std::map<NodeId, model::Life> Run() {
    while (!events_.empty()) {
      auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    std::map<NodeId, model::Life> lives;
    for (const auto& [id, node] : nodes_) lives[id] = node.life;
    return lives;
  }

 private:
  struct Node {
    model::Life life;
    std::optional<Bootstrap> bootstrap;
    bool serves = false;
  };

  void After(Duration latest, std::function<void()> event) {
    events_.emplace(now_ + milliseconds(random_() % (latest / milliseconds(1))), std::move(event));
  }

  void Connect(NodeId from, NodeId to) {
    After(seconds(2), [this, from, to] { Step(from, Bootstrap::PeerUp{{to, nodes_[to].life.incarnation, ""}}); });
  }

  void Tick(NodeId id) {
    Step(id, Bootstrap::Tick{});
    if (nodes_[id].bootstrap) events_.emplace(now_ + Bootstrap::kTickInterval, [this, id] { Tick(id); });
  }

  void Step(NodeId id, const Bootstrap::Input& input) {
    Node& node = nodes_[id];
    if (!node.bootstrap) return;
    Bootstrap::Output output;
    node.bootstrap->Step(input, now_, output);
    for (const NodeId peer : output.ask) After(milliseconds(50), [this, id, peer] { Answer(peer, id); });
    if (output.decided) node.life = *output.decided;
    if (output.decided || output.timed_out) node.bootstrap.reset();
  }

  void Answer(NodeId id, NodeId from) {
    Node& node = nodes_[id];
    const Result<model::JoinResponse> response =
        node.serves ? model::JoinResponse{Standing::kMember, {}, 1, "old"}
                    : AnswerWithoutCluster(node.life, founders_, from, nodes_[from].life.incarnation);
    After(milliseconds(50), [this, id, from, response] { Step(from, Bootstrap::Responded{id, response}); });
  }

  std::mt19937 random_;
  std::vector<NodeId> founders_;
  Instant now_;
  std::map<NodeId, Node> nodes_;
  std::multimap<Instant, std::function<void()>> events_;
};

TEST(BootstrapTest, EmptyNodesFoundOneClusterInAnyOrder) {
  for (unsigned seed = 1; seed <= 100; ++seed) {
    const size_t size = 2 + seed % 4;
    Founding founding(seed, size);
    for (uint64_t id = 1; id <= size; ++id) founding.Add(NodeId(id), seconds(seed % 2 == 0 ? 1 : 100), false);
    for (const auto& [id, life] : founding.Run()) {
      ASSERT_EQ(life.generation, 0u) << "seed " << seed;
      ASSERT_EQ(life.founders.size(), size);
      ASSERT_GT(life.cofounders.size() + 1, size / 2) << "no majority agreed; seed " << seed;
    }
  }
}

TEST(BootstrapTest, NoSecondClusterIsFoundedIfTheNodeWithDataComesWithinTheGracePeriod) {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    const size_t size = 3 + seed % 3;
    const NodeId old(1 + seed % size);
    Founding founding(seed, size);
    for (uint64_t id = 1; id <= size; ++id)
      founding.Add(NodeId(id), NodeId(id) == old ? kGrace - seconds(3) : seconds(2), NodeId(id) == old);
    for (const auto& [id, life] : founding.Run())
      ASSERT_TRUE(id == old || (life.generation == 1u && life.cluster_id == "old")) << "seed " << seed;
  }
}

// Runs node 1 with an agreeing node 2 from `second_comes` on, and returns when it founds.
std::optional<Duration> FoundsAfter(Bootstrap& bootstrap, Duration second_comes) {
  for (Duration time{}; time <= seconds(300); time += seconds(1)) {
    Bootstrap::Output output;
    const auto step = [&](const Bootstrap::Input& input) { bootstrap.Step(input, Instant() + time, output); };
    if (time == second_comes) step(Bootstrap::PeerUp{{NodeId(2), 102, ""}});
    step(Bootstrap::Tick{});
    if (!output.ask.empty()) step(Bootstrap::Responded{NodeId(2), model::JoinResponse{Standing::kNew, kThree}});
    if (output.decided) return time;
  }
  return std::nullopt;
}

TEST(BootstrapTest, TheGracePeriodBeginsWithTheMajorityAndIsNotShortenedByTheTimeout) {
  Bootstrap patient(OptionsOf(NodeId(1), kThree), Instant());
  EXPECT_EQ(FoundsAfter(patient, seconds(100)), seconds(100) + kGrace);
  Bootstrap hurried(OptionsOf(NodeId(1), kThree, seconds(12)), Instant());
  EXPECT_EQ(FoundsAfter(hurried, seconds(1)), std::nullopt);
}

TEST(BootstrapTest, AMajorityFoundsNothingByDefault) {
  Bootstrap::Options options = OptionsOf(NodeId(1), kThree);
  options.grace = model::Settings().bootstrap_grace;
  Bootstrap bootstrap(options, Instant());
  EXPECT_EQ(FoundsAfter(bootstrap, seconds(1)), std::nullopt);
}

TEST(BootstrapTest, APeerThatHasShownAClusterPreventsFoundingWhileItIsAway) {
  Bootstrap bootstrap(OptionsOf(NodeId(1), kThree), Instant());
  Bootstrap::Output output;
  bootstrap.Step(Bootstrap::PeerUp{{NodeId(3), 103, "old"}}, Instant(), output);
  bootstrap.Step(Bootstrap::PeerDown{NodeId(3)}, Instant(), output);
  EXPECT_EQ(FoundsAfter(bootstrap, seconds(1)), std::nullopt);
}

TEST(BootstrapTest, ANodeBetweenTwoClustersAsksNeither) {
  Bootstrap bootstrap(OptionsOf(NodeId(1), kThree), Instant());
  Bootstrap::Output output;
  bootstrap.Step(Bootstrap::PeerUp{{NodeId(2), 102, "a"}}, Instant(), output);
  bootstrap.Step(Bootstrap::PeerUp{{NodeId(3), 103, "b"}}, Instant(), output);
  bootstrap.Step(Bootstrap::Tick{}, Instant(), output);
  EXPECT_TRUE(output.ask.empty());
  EXPECT_EQ(output.warnings.size(), 1u);
}

TEST(AdmissionTest, AnEstablishedFounderSharesMetadataOnlyWithKnownDirectories) {
  model::Life life{101, 0, kThree, true, "ours", {{NodeId(2), 102}}};
  EXPECT_TRUE(MayShareMetadata(life, {NodeId(2), 102, ""}, 0, std::nullopt));
  EXPECT_FALSE(MayShareMetadata(life, {NodeId(2), 999, ""}, 0, std::nullopt));
  EXPECT_FALSE(MayShareMetadata(life, {NodeId(3), 103, ""}, 0, std::nullopt));
  EXPECT_TRUE(MayShareMetadata(life, {NodeId(3), 103, ""}, 0, 103));
  EXPECT_TRUE(MayShareMetadata(life, {NodeId(3), 103, "ours"}, 0, std::nullopt));
  EXPECT_FALSE(MayShareMetadata(life, {NodeId(2), 102, "theirs"}, 1, 102));
  life = {101, 0, kThree, true};  // as release 0.1.0 stored it
  EXPECT_TRUE(MayShareMetadata(life, {NodeId(3), 103, ""}, 0, std::nullopt));
  EXPECT_FALSE(MayShareMetadata(life, {NodeId(3), 999, ""}, 0, 103));
  EXPECT_FALSE(MayShareMetadata(life, {NodeId(4), 104, ""}, 0, std::nullopt));
}

}  // namespace
}  // namespace chronik::membership
