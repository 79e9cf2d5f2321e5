// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/group_reporter.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"
#include "kernel/coordinator/group_host.h"

namespace chronik::broker {
namespace {

using cluster::HighWatermarksRequest;
using cluster::HighWatermarksResponse;
using model::GroupsReport;

// Short, because a report is for a scrape or a page, and a silent node must not hold it up.
constexpr std::chrono::milliseconds kWatermarksTimeout{500};
constexpr std::chrono::milliseconds kGroupsTimeout{1000};
// Group ids are the clients' text. A report shows this much of one, so that it fits into a frame and a label.
constexpr size_t kShownIdBytesMax = 256;

struct Committed {
  size_t group;  // position in the report
  std::string topic;
  GroupId partition;
  int64_t offset;
};

// `committed` is ordered by group and topic.
void SumLag(const std::vector<Committed>& committed, const std::map<GroupId, Offset>& watermarks,
            GroupsReport& report) {
  for (const Committed& at : committed) {
    std::vector<model::TopicLag>& topics = report.groups[at.group].topics;
    if (topics.empty() || topics.back().topic != at.topic) topics.push_back({at.topic});
    const auto watermark = watermarks.find(at.partition);
    if (watermark == watermarks.end()) {
      topics.back().complete = false;
    } else if (watermark->second.value > at.offset) {
      topics.back().records += static_cast<uint64_t>(watermark->second.value - at.offset);
    }
  }
  for (model::GroupReport& group : report.groups) group.id.resize(std::min(group.id.size(), kShownIdBytesMax));
}

std::vector<model::TopicLag> SumShares(const groups::ShareOffsetsReply& reply) {
  std::vector<model::TopicLag> topics;
  for (const auto& one : reply.partitions) {
    if (topics.empty() || topics.back().topic != one.topic) topics.push_back({one.topic});
    model::TopicLag& sum = topics.back();
    sum.complete &= !one.report.error;
    sum.records += one.report.lag;
    sum.locks += one.report.locks;
    sum.redelivered += one.report.redelivered;
    sum.given_up += one.report.given_up;
  }
  return topics;
}

Callback<std::vector<std::map<GroupId, Offset>>> MergeInto(Callback<std::map<GroupId, Offset>> done) {
  return [done = std::move(done)](std::vector<std::map<GroupId, Offset>> parts) mutable {
    std::map<GroupId, Offset> all;
    for (auto& part : parts) all.merge(part);
    done(std::move(all));
  };
}

}  // namespace

GroupReporter::GroupReporter(controller::Context& context, GroupRouter& router) : context_(context), router_(router) {
  cluster::Serve<cluster::Empty, GroupsReport>(
      context.calls, cluster::Method::kGroupLags, [this](NodeId, cluster::Empty, auto respond) {
        DescribeOwn([respond = std::move(respond)](GroupsReport report) mutable { respond(std::move(report)); });
      });
  cluster::Serve<HighWatermarksRequest, HighWatermarksResponse>(
      context.calls, cluster::Method::kHighWatermarks,
      [this](NodeId, const HighWatermarksRequest& request, auto respond) {
        ReadWatermarks(request.groups, [respond = std::move(respond)](Watermarks offsets) mutable {
          respond(HighWatermarksResponse{std::move(offsets)});
        });
      });
}

void GroupReporter::DescribeOwn(Callback<GroupsReport> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (!context_.serving()) return done({{}, false});
  router_.ListGroups({}, [this, done = std::move(done)](groups::ListGroupsReply listed) mutable {
    GroupsReport report;
    report.complete = listed.error == groups::GroupError::kNone && listed.groups.size() <= kGroupsPerNodeMax;
    std::ranges::sort(listed.groups, {}, &groups::ListGroupsReply::Group::id);
    listed.groups.resize(std::min(listed.groups.size(), kGroupsPerNodeMax));
    for (const auto& group : listed.groups)
      report.groups.push_back({group.id, group.type, group.state, context_.self(), {}});
    auto add_lag = [this, report = std::move(report), done = std::move(done)](const auto& offsets) mutable {
      AddLag(std::move(report), offsets, std::move(done));
    };
    GatherAll<groups::Response>(listed.groups.size(), std::move(add_lag), [&](size_t i, auto slot) {
      if (listed.groups[i].type == "share")
        return router_.AskGroup(listed.groups[i].id, groups::ShareOffsets{listed.groups[i].id, kWatermarksTimeout},
                                std::move(slot));
      groups::OffsetFetch fetch;
      fetch.group = listed.groups[i].id;
      router_.AskGroup(listed.groups[i].id, std::move(fetch), std::move(slot));
    });
  });
}

void GroupReporter::AddLag(GroupsReport report, const std::vector<groups::Response>& offsets,
                           Callback<GroupsReport> done) {
  std::vector<Committed> committed;
  std::set<GroupId> partitions;
  for (size_t i = 0; i < offsets.size(); ++i) {
    if (const auto* const shares = std::get_if<groups::ShareOffsetsReply>(&offsets[i])) {
      report.complete &= shares->error == groups::GroupError::kNone;
      report.groups[i].topics = SumShares(*shares);
      continue;
    }
    const auto& reply = std::get<groups::OffsetFetchReply>(offsets[i]);
    report.complete &= reply.error == groups::GroupError::kNone;
    for (const auto& at : reply.partitions) {
      const metadata::TopicPtr topic = context_.state().image->FindTopic(at.topic);
      if (!topic || at.offset < 0 || static_cast<size_t>(at.partition) >= topic->partitions.size()) continue;
      committed.push_back({i, at.topic, topic->partitions[static_cast<size_t>(at.partition)].group, at.offset});
      partitions.insert(committed.back().partition);
    }
  }
  std::map<NodeId, std::vector<GroupId>> by_leader;
  for (const GroupId partition : partitions) {
    if (context_.state().HasLiveLeader(partition))
      by_leader[context_.state().leader(partition).leader].push_back(partition);
  }
  AskLeaders(by_leader, [report = std::move(report), committed = std::move(committed),
                         done = std::move(done)](const Watermarks& watermarks) mutable {
    SumLag(committed, watermarks, report);
    done(std::move(report));
  });
}

void GroupReporter::AskLeaders(const std::map<NodeId, std::vector<GroupId>>& by_leader, Callback<Watermarks> done) {
  auto next = by_leader.begin();
  GatherAll<Watermarks>(by_leader.size(), MergeInto(std::move(done)), [&](size_t, Callback<Watermarks> slot) {
    const auto& [leader, groups] = *next++;
    if (leader == context_.self()) return ReadWatermarks(groups, std::move(slot));
    cluster::Call<HighWatermarksResponse>(
        context_.calls, leader, cluster::Method::kHighWatermarks, HighWatermarksRequest{groups}, kWatermarksTimeout,
        [slot = std::move(slot)](const Result<HighWatermarksResponse>& response) mutable {
          slot(response.ok() ? response->offsets : Watermarks{});
        });
  });
}

void GroupReporter::ReadWatermarks(const std::vector<GroupId>& groups, Callback<Watermarks> done) {
  GatherAll<Watermarks>(context_.shards.size(), MergeInto(std::move(done)), [&](size_t i, Callback<Watermarks> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot), [&shard, groups](auto answer) {
      Watermarks found;
      for (const GroupId group : groups) {
        const partition::Partition* const partition = shard.Find(group);
        if (partition != nullptr && partition->replica().is_ready())
          found[group] = partition->replica().high_watermark();
      }
      answer(std::move(found));
    });
  });
}

void GroupReporter::DescribeAll(Callback<GroupsReport> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const std::set<NodeId> nodes = context_.AliveNodes();
  const metadata::TopicPtr offsets = context_.state().image->FindTopic(coordinator::kOffsetsTopic);
  const bool all_led =
      !offsets || std::ranges::all_of(offsets->partitions, [this](const metadata::Partition& partition) {
        return context_.state().HasLiveLeader(partition.group);
      });
  auto join = [all_led, done = std::move(done)](std::vector<GroupsReport> parts) mutable {
    GroupsReport all{{}, all_led};
    for (GroupsReport& part : parts) {
      all.complete &= part.complete;
      std::ranges::move(part.groups, std::back_inserter(all.groups));
    }
    std::ranges::sort(all.groups, {}, &model::GroupReport::id);
    done(std::move(all));
  };
  auto next = nodes.begin();
  GatherAll<GroupsReport>(nodes.size(), std::move(join), [&](size_t, Callback<GroupsReport> slot) {
    const NodeId node = *next++;
    if (node == context_.self()) return DescribeOwn(std::move(slot));
    cluster::Call<GroupsReport>(context_.calls, node, cluster::Method::kGroupLags, cluster::Empty{}, kGroupsTimeout,
                                [slot = std::move(slot)](Result<GroupsReport> report) mutable {
                                  slot(report.ok() ? *std::move(report) : GroupsReport{{}, false});
                                });
  });
}

}  // namespace chronik::broker
