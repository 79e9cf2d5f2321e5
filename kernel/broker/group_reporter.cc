// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/group_reporter.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/broker/lag_scan.h"
#include "kernel/cluster/rpc.h"
#include "kernel/coordinator/group_host.h"

namespace chronik::broker {
namespace {

using cluster::HighWatermarksRequest;
using cluster::LogBoundsResponse;
using model::GroupsReport;

// Short, because a report is for a scrape or a page, and a silent node must not hold it up.
constexpr std::chrono::milliseconds kWatermarksTimeout{500};
constexpr std::chrono::milliseconds kGroupsTimeout{1000};
// Group ids are the clients' text. A report shows this much of one, so that it fits into a frame and a label.
constexpr size_t kShownIdBytesMax = 256;

Callback<std::vector<LogBoundsResponse>> MergeInto(Callback<LogBoundsResponse> done) {
  return [done = std::move(done)](std::vector<LogBoundsResponse> parts) mutable {
    LogBoundsResponse all;
    for (LogBoundsResponse& part : parts) {
      all.starts.offsets.merge(part.starts.offsets);
      all.ends.offsets.merge(part.ends.offsets);
      all.hidden.merge(part.hidden);
    }
    done(std::move(all));
  };
}

GroupsReport WithoutMissed(GroupsReport report) {
  for (model::GroupReport& group : report.groups) {
    for (model::TopicLag& lag : group.topics) lag.missed = 0;
  }
  return report;
}

}  // namespace

GroupReporter::GroupReporter(controller::Context& context, GroupRouter& router) : context_(context), router_(router) {
  cluster::Serve<cluster::Empty, GroupsReport>(
      context.calls, cluster::Method::kGroupLags, [this](NodeId, cluster::Empty, auto respond) {
        NameActivity("status");
        DescribeOwn([sends_missed = SendsMissed(), respond = std::move(respond)](GroupsReport report) mutable {
          respond(sends_missed ? std::move(report) : WithoutMissed(std::move(report)));
        });
      });
  cluster::Serve<HighWatermarksRequest, Bounds>(context.calls, cluster::Method::kLogBounds,
                                                [this](NodeId, const HighWatermarksRequest& request, auto respond) {
                                                  NameActivity("status");
                                                  ReadBounds(request.groups, std::move(respond));
                                                });
}

bool GroupReporter::SendsMissed() const {
  return context_.state().image->cluster_version() >= metadata::kMissedRecordsVersion;
}

void GroupReporter::DescribeOwn(Callback<GroupsReport> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (!context_.serving()) return done({{}, false});
  router_.ListGroups({}, [this, done = std::move(done)](groups::ListGroupsReply listed) mutable {
    GroupsReport report;
    report.complete = listed.error == groups::GroupError::kNone && listed.groups.size() <= kGroupsPerNodeMax;
    const size_t shown = std::min(listed.groups.size(), kGroupsPerNodeMax);
    std::ranges::partial_sort(listed.groups, listed.groups.begin() + static_cast<ptrdiff_t>(shown), {},
                              &groups::ListGroupsReply::Group::id);
    listed.groups.resize(shown);
    for (const auto& group : listed.groups)
      report.groups.push_back({group.id.substr(0, kShownIdBytesMax), group.type, group.state, context_.self(), {}});
    auto add_lag = [this, report = std::move(report), done = std::move(done)](auto offsets) mutable {
      RunScan(context_.executor,
              std::make_unique<LagScan>(context_.state(), std::move(report), std::move(offsets),
                                        std::bind_front(&GroupReporter::AskLeader, this), std::move(done)));
    };
    GatherAll<groups::Response>(listed.groups.size(), std::move(add_lag), [&](size_t i, auto slot) {
      if (listed.groups[i].type == "share")
        return router_.AskGroup(listed.groups[i].id, groups::ShareOffsets{listed.groups[i].id, kWatermarksTimeout},
                                std::move(slot));
      groups::OffsetFetch fetch;
      fetch.group = listed.groups[i].id;
      fetch.with_subscribed = true;
      router_.AskGroup(listed.groups[i].id, std::move(fetch), std::move(slot));
    });
  });
}

void GroupReporter::AskLeader(NodeId leader, const std::vector<GroupId>& groups, Callback<Bounds> done) {
  if (leader == context_.self()) return ReadBounds(groups, std::move(done));
  cluster::Call<Bounds>(
      context_.calls, leader, cluster::Method::kLogBounds, HighWatermarksRequest{groups}, kWatermarksTimeout,
      [done = std::move(done)](Result<Bounds> bounds) mutable { done(bounds.ok() ? *std::move(bounds) : Bounds{}); });
}

void GroupReporter::ReadBounds(const std::vector<GroupId>& groups, Callback<Bounds> done) {
  GatherAll<Bounds>(context_.shards.size(), MergeInto(std::move(done)), [&](size_t i, Callback<Bounds> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot),
           [&shard, groups, with_hidden = SendsMissed()](auto answer) {
             Bounds found;
             for (const GroupId group : groups) {
               const partition::Partition* const partition = shard.Find(group);
               if (partition == nullptr || !partition->replica().is_ready()) continue;
               found.starts.offsets[group] = partition->context().log_start_offset();
               found.ends.offsets[group] = partition->replica().high_watermark();
               const records::HiddenOffsets& hidden = partition->context().retention.hidden;
               if (with_hidden && !hidden.empty() && found.starts.offsets[group] > Offset(0))
                 found.hidden[group] = hidden;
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
