// SPDX-License-Identifier: Apache-2.0
// Goal: the page and the gauges stay bounded whatever the cluster's size, keep clients' names as text, and do not wait
// for a stuck broker.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kernel/admin/cluster_metrics.h"
#include "kernel/admin/rate_graph.h"
#include "kernel/admin/status_page.h"
#include "kernel/admin/test_broker_admin.h"

namespace chronik::admin {
namespace {

using testing::HasSubstr;
using testing::Not;

// Topics of one partition each; the last one has no leader.
ClusterStatus StatusWithTopics(size_t count) {
  ClusterStatus status;
  status.cluster.self = status.cluster.metadata_leader = NodeId(1);
  status.cluster.serving = true;
  status.cluster.members.emplace_back().id = NodeId(1);
  status.cluster.members.back().alive = true;
  for (size_t i = 0; i < count; ++i) {
    model::PartitionReport& partition = status.partitions.emplace_back();
    partition.topic = "t" + std::to_string(i);
    partition.replicas = partition.in_sync = {NodeId(1)};
    partition.leader.leader = NodeId(i + 1 < count ? 1 : 0);
    status.groups.groups.push_back({"g" + std::to_string(i), "classic", "Empty", NodeId(1), {{partition.topic, i}}});
  }
  status.reasons = WhatIsWrong(status.cluster, status.partitions);
  return status;
}

TEST(StatusPage, OfALargeClusterIsSmallAndShowsTheProblems) {
  const ClusterStatus status = StatusWithTopics(10000);
  const std::string page = *RenderStatusPage("/", &status, {});
  EXPECT_LT(page.size(), 200'000U);
  EXPECT_THAT(page, HasSubstr("<td><a href=\"topics/t9999\">"));
  EXPECT_THAT(page, HasSubstr("<td>g9999</td>"));
  EXPECT_THAT(page, HasSubstr("leaderless"));
  EXPECT_THAT(page, HasSubstr("9500 more are not shown"));
  EXPECT_THAT(*RenderStatusPage("/topics/t5000", &status, {}), HasSubstr("Partitions of t5000"));
  EXPECT_EQ(RenderStatusPage("/topics/nonesuch", &status, {}), std::nullopt);
}

TEST(StatusPage, KeepsNamesAsText) {
  ClusterStatus status = StatusWithTopics(1);
  status.groups.groups[0].id = "<script>'\"&\x1b\xff";
  const std::string page = *RenderStatusPage("/", &status, {});
  EXPECT_THAT(page, HasSubstr(R"(&#60;script&#62;&#39;&#34;&#38;\x1b\xff)"));
  EXPECT_THAT(page, Not(HasSubstr("<script")));
}

TEST(StatusPage, ShowsItsOwnDisksAsOtherNodesDo) {
  ClusterStatus status = StatusWithTopics(1);
  ProgramFacts facts;
  facts.disk_space = [] { return model::DiskSpace{100, 50}; };
  EXPECT_THAT(*RenderStatusPage("/", &status, facts), HasSubstr("50 % of 100 B"));
  status.cluster.members[0].disk_bytes = 500;
  status.cluster.members[0].disk_used_bytes = 50;
  EXPECT_THAT(*RenderStatusPage("/", &status, facts), HasSubstr("10 % of 500 B"));
}

TEST(RateGraph, ShowsTheRatesOfTheLastHour) {
  RateGraph graph("requests", [](double rate) { return std::to_string(static_cast<int>(rate)); });
  EXPECT_THAT(graph.Render().markup(), HasSubstr("<b>-</b>"));
  RateGraph::Time time;
  double total = 0;
  for (const double rate : {0, 900, 8, 2}) graph.Add(time += std::chrono::minutes(30), total += rate * 1800);
  for (const char* part : {"<b>2</b>", "points=\"-1800,0 0,75 \"", "peak 8"})
    EXPECT_THAT(graph.Render().markup(), HasSubstr(part));
}

TEST(ClusterMetrics, ExportTheGroupsWithTheMostLag) {
  const std::vector<host::GaugeFamily> families = ClusterMetrics(StatusWithTopics(kLagSeriesMax + 10));
  const auto lag = std::ranges::find(families, "chronik_consumer_group_lag", &host::GaugeFamily::name);
  ASSERT_EQ(lag->series.size(), kLagSeriesMax);
  EXPECT_EQ(lag->series.back().second, 10);
  const auto offline = std::ranges::find(families, "chronik_cluster_offline_partitions", &host::GaugeFamily::name);
  EXPECT_EQ(offline->series.at(0).second, 1);
}

TEST(StatusSource, ServesTheLastStatusWhileTheBrokerIsStuck) {
  TestBrokerAdmin broker;
  StatusSource source(broker, {.max_age = {}, .patience = {}});
  broker.cluster.cluster_id = "first";
  EXPECT_EQ(source.Get()->cluster.cluster_id, "first");
  broker.stuck = true;
  broker.cluster.cluster_id = "second";
  for (int i = 0; i < 3; ++i) EXPECT_EQ(source.Get()->cluster.cluster_id, "first");
  ASSERT_EQ(broker.held.size(), 1U) << "requests do not pile up";
  std::exchange(broker.held, {}).front()(broker.cluster);
  EXPECT_EQ(source.Get()->cluster.cluster_id, "second");
}

}  // namespace
}  // namespace chronik::admin
