// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/formation.h"

#include <algorithm>

namespace chronik::sim::brokers {
namespace {

constexpr size_t kOldSlot = 0;
constexpr const char* kOldTopic = "old";

}  // namespace

bool Formation::Run(Origin origin) {
  const auto settled = [this](std::string* why) { return c_.Settled(why); };
  if (origin == Origin::kEmptyNodes) {
    StartInAnyOrder(true);
    return until_(settled);
  }
  if (!RunAlone()) return false;
  origin == Origin::kGrownInTime ? StartInAnyOrder(false) : StartOldNodeLate();
  if (!until_([this](std::string* why) { return OldNodeServesItsData(why); })) return false;
  if (origin == Origin::kGrownLate && !MendSplit()) return false;
  if (!until_(settled)) return false;
  // With its single replica, the topic would keep the old node from ever being safe to stop.
  Node& old = *c_.serving(kOldSlot);
  old.shard(ShardId(0)).Post([&broker = old.broker().on(ShardId(0))] {
    broker.topics.DeleteTopics({{broker.cluster.image()->FindTopic(kOldTopic)->id}}, std::chrono::seconds(10),
                               [](const auto&) {});
  });
  return until_([this](std::string* why) { return c_.Settled(why) && c_.NewestImage()->topic_count() == 0; });
}

bool Formation::RunAlone() {
  c_.SetStandalone(true);
  c_.StartLater(kOldSlot, Duration(0));
  if (!until_([this](std::string*) { return c_.serving(kOldSlot) != nullptr; })) return false;
  Node& old = *c_.serving(kOldSlot);
  old.shard(ShardId(0)).Post([&broker = old.broker().on(ShardId(0))] {
    broker.topics.CreateTopics({{kOldTopic, 2, 1, {}, {}}}, false, std::chrono::seconds(10), [](const auto&) {});
  });
  if (!until_([this](std::string*) { return c_.NewestImage()->topic_count() == 1; })) return false;
  cluster_id_ = c_.NewestImage()->cluster_id();
  s_.random().OneIn(2) ? c_.Kill(kOldSlot, Cluster::Loss::kProcess, Cluster::kUntilStarted)
                       : c_.Shutdown(kOldSlot, Cluster::kUntilStarted);
  const bool stopped = until_([this](std::string*) { return c_.node(kOldSlot) == nullptr; });
  c_.SetStandalone(false);
  // A slow start widens the window in which the old node is connected and does not serve.
  c_.disk(kOldSlot).settings().sync = s_.random().Between(std::chrono::milliseconds(1), std::chrono::milliseconds(100));
  return stopped;
}

void Formation::StartInAnyOrder(bool with_crashes) {
  const Duration spread = std::chrono::milliseconds(s_.random().OneIn(2) ? 200 : 2000);
  Duration last(0);
  for (size_t slot = 0; slot < c_.size(); ++slot) {
    const Duration delay = s_.random().Between(Duration(0), spread);
    if (slot < c_.founders()) last = std::max(last, delay);
    c_.StartLater(slot, delay);
  }
  // The founding begins once the last founder is connected.
  for (uint64_t crashes = with_crashes ? s_.random().Below(3) : 0; crashes > 0; --crashes) {
    s_.After(last + s_.random().Between(Duration(0), std::chrono::milliseconds(500)), [this] {
      c_.Kill(s_.random().Below(c_.size()), Cluster::Loss::kPower,
              std::chrono::milliseconds(s_.random().Between(20, 500)));
    });
  }
}

// The old node starts just as the grace period of the others ends, and their slow disks make the founding last.
void Formation::StartOldNodeLate() {
  c_.SetBootstrapGrace(std::chrono::milliseconds(400));
  for (size_t slot = 0; slot < c_.size(); ++slot) {
    if (slot == kOldSlot) continue;
    c_.disk(slot).settings().sync = std::chrono::milliseconds(20);
    c_.StartLater(slot, Duration(0));
  }
  c_.disk(kOldSlot).settings() = DiskSettings{};
  c_.StartLater(kOldSlot, s_.random().Between(std::chrono::milliseconds(700), std::chrono::milliseconds(1500)));
  c_.AllowSecondCluster(true);
}

// If the others have founded a second cluster, health must say so, and the advice that it gives must work.
bool Formation::MendSplit() {
  const bool decided = until_([this](std::string* why) {
    Inquire(caller_, kOldSlot, Question::kHealth, [this](const Reasons* reasons) {
      const auto is_split = [](const admin::Reason& reason) {
        return std::string_view(reason.kind) == "other_cluster";
      };
      split_reported_ = split_reported_ || (reasons != nullptr && std::ranges::any_of(*reasons, is_split));
    });
    return OldNodeServesItsData(why) && (split_reported_ || c_.Settled(why));
  });
  c_.SetBootstrapGrace(model::Settings().bootstrap_grace);
  for (size_t slot = 0; slot < c_.size(); ++slot) c_.disk(slot).settings() = DiskSettings{};
  if (!decided) return false;
  // Nodes that have joined the old cluster meanwhile keep their disks.
  for (size_t slot = 0; split_reported_ && slot < c_.size(); ++slot) {
    if (c_.node(slot) == nullptr || c_.node(slot)->life().cluster_id != cluster_id_) c_.Wipe(slot);
  }
  c_.AllowSecondCluster(false);
  return true;
}

bool Formation::OldNodeServesItsData(std::string* why) {
  *why = "the node that ran alone does not serve";
  if (c_.serving(kOldSlot) == nullptr) return false;
  const metadata::ImagePtr image = c_.serving(kOldSlot)->broker().on(ShardId(0)).cluster.image();
  if (image->cluster_id() != cluster_id_ || !image->FindTopic(kOldTopic))
    c_.Violate("the node that ran alone has lost its metadata");
  return true;
}

}  // namespace chronik::sim::brokers
