// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/group_parts.h"

#include <algorithm>
#include <functional>
#include <future>
#include <memory>
#include <utility>

#include "kernel/admin/json.h"
#include "kernel/controller/lookup.h"
#include "kernel/controller/main/controller.h"
#include "kernel/partition/partition.h"

namespace chronik::admin {
namespace {

constexpr const char* kOffsetsPart = "group-offsets";
constexpr const char* kLogsPart = "group-logs";
constexpr size_t kPositionsMax = 2000;
// An age costs a read from the disk. The partitions that come after this time go without one.
constexpr std::chrono::milliseconds kAgesTime{300};

std::string RenderOffsets(const groups::Response& response) {
  const auto& reply = std::get<groups::OffsetFetchReply>(response);
  Json::Value out(Json::objectValue);
  if (reply.error != groups::GroupError::kNone) return Text(out);
  out["rows"] = Json::arrayValue;
  for (size_t i = 0; i < std::min(reply.partitions.size(), kPositionsMax); ++i) {
    Json::Value& row = out["rows"].append(Json::Value());
    row["topic"] = reply.partitions[i].topic;
    row["partition"] = reply.partitions[i].partition;
    row["committed"] = Json::Int64{reply.partitions[i].offset};
  }
  return Text(out);
}

// The body is the group's id.
void ServeOffsets(broker::BrokerNode* node, const Request& request, Responder reply) {
  const auto ask = [node, group = request.body](Callback<groups::Response> done) {
    groups::OffsetFetch fetch;
    fetch.group = group;
    fetch.with_subscribed = true;
    node->on(ShardId(0)).groups.AskGroup(group, std::move(fetch), std::move(done));
  };
  reply.Run(ask, RenderOffsets);
}

GroupPositions ParseOffsets(const Json::Value& body) {
  GroupPositions positions;
  for (const Json::Value& row : body["rows"]) {
    if (row.isObject() && row["topic"].isString() && row["partition"].isInt() && row["committed"].isInt64())
      positions.push_back({row["topic"].asString(), row["partition"].asInt(), row["committed"].asInt64()});
  }
  return positions;
}

using OptionalLog = std::optional<GroupPosition::Log>;

// On the partition's shard.
void ReadLog(const partition::ShardState& shard, GroupId group, int64_t committed, bool with_age,
             Callback<OptionalLog> done) {
  partition::Partition* const partition = shard.Find(group);
  if (partition == nullptr || !partition->replica().is_ready()) return done(std::nullopt);
  GroupPosition::Log log{partition->context().log_start_offset().value, partition->context().last_stable_offset().value,
                         partition->replica().high_watermark().value};
  const int64_t oldest = std::max(committed, log.start);
  if (!with_age || committed < 0 || oldest >= log.end) return done(log);
  log.older_in_archive = oldest < partition->replica().first_offset().value;
  partition->replica().FindEntry(
      log::ReadBy::kOffset, std::max(oldest, partition->replica().first_offset().value),
      [log, now = shard.executor.WallNow(), done = std::move(done)](const auto& found) mutable {
        if (found.ok() && found->has_value() && (*found)->max_timestamp >= 0) {
          const int64_t age_ms = std::max<int64_t>(0, now.time_since_epoch().count() - (*found)->max_timestamp);
          log.age = std::chrono::floor<std::chrono::seconds>(std::chrono::milliseconds(age_ms));
        }
        done(log);
      });
}

// Reads the logs that this node leads one after the other, so that one entry is in memory at a time. Shard 0.
struct LogWalk {
  static void Continue(const std::shared_ptr<LogWalk>& walk, size_t next) {
    controller::Context& context = walk->context;
    for (; next < walk->positions.size(); ++next) {
      const GroupPosition& position = walk->positions[next];
      const auto found = controller::FindPartition(context, position.topic, PartitionId(position.partition));
      if (!found.ok() || context.state().leader((*found)->group).leader != context.self()) continue;
      const partition::ShardState& shard = context.shards.of((*found)->group);
      Callback<OptionalLog> store = [walk, next](OptionalLog log) {
        walk->positions[next].log = log;
        Continue(walk, next + 1);
      };
      return CallOn(shard.executor, context.executor, std::move(store),
                    std::bind_front(ReadLog, std::cref(shard), (*found)->group, position.committed,
                                    context.executor.Now() < walk->ages_until));
    }
    walk->done(std::move(walk->positions));
  }

  controller::Context& context;
  GroupPositions positions;
  Instant ages_until;
  Callback<GroupPositions> done;
};

std::string RenderLogs(const GroupPositions& positions) {
  Json::Value out(Json::objectValue);
  for (size_t i = 0; i < positions.size(); ++i) {
    const OptionalLog& log = positions[i].log;
    if (!log) continue;
    Json::Value& row = out[std::to_string(i)];
    row["start"] = Json::Int64{log->start};
    row["stable"] = Json::Int64{log->stable};
    row["end"] = Json::Int64{log->end};
    if (log->age) row["age"] = Json::Int64{log->age->count()};
    row["older_in_archive"] = log->older_in_archive;
  }
  return Text(out);
}

// The body is the response of ServeOffsets. The response has the logs by their positions in that.
void ServeLogs(controller::Context* context, const Request& request, Responder reply) {
  auto read = [context, positions = ParseOffsets(ParseObject(request.body))](Callback<GroupPositions> done) mutable {
    const Instant ages_until = context->executor.Now() + kAgesTime;
    LogWalk::Continue(std::make_shared<LogWalk>(LogWalk{*context, std::move(positions), ages_until, std::move(done)}),
                      0);
  };
  reply.Run(std::move(read), RenderLogs);
}

OptionalLog ParseLog(const Json::Value& row) {
  if (!row.isObject() || !row["start"].isInt64() || !row["stable"].isInt64() || !row["end"].isInt64())
    return std::nullopt;
  GroupPosition::Log log{row["start"].asInt64(), row["stable"].asInt64(), row["end"].asInt64()};
  if (row["age"].isInt64()) log.age = std::chrono::seconds(row["age"].asInt64());
  log.older_in_archive = row["older_in_archive"] == true;
  return log;
}

// Empty if shard 0 is stuck.
NodeParts::Responses AwaitAll(NodeParts& parts, const char* pattern, const std::string& body) {
  const auto promise = std::make_shared<std::promise<NodeParts::Responses>>();
  std::future<NodeParts::Responses> responses = promise->get_future();
  parts.AskEach(NodeParts::Nodes::kAll, pattern, body,
                [promise](NodeParts::Responses all) { promise->set_value(std::move(all)); });
  return responses.wait_for(std::chrono::seconds(1)) == std::future_status::ready ? responses.get()
                                                                                  : NodeParts::Responses();
}

}  // namespace

Routes GroupParts(broker::BrokerNode& node) {
  return {{"GET", kOffsetsPart, Right::kDescribe, std::bind_front(ServeOffsets, &node)},
          {"GET", kLogsPart, Right::kDescribe, std::bind_front(ServeLogs, &node.controller().context())}};
}

std::optional<GroupPositions> PositionsOf(NodeParts& parts, const std::string& group) {
  for (const auto& [coordinator, offsets] : AwaitAll(parts, kOffsetsPart, group)) {
    const Json::Value body = ParseObject(offsets);
    if (!body["rows"].isArray()) continue;
    GroupPositions positions = ParseOffsets(body);
    for (const auto& [leader, response] : AwaitAll(parts, kLogsPart, offsets)) {
      const Json::Value logs = ParseObject(response);
      for (size_t i = 0; i < positions.size(); ++i) {
        if (const OptionalLog log = ParseLog(logs[std::to_string(i)])) positions[i].log = log;
      }
    }
    return positions;
  }
  return std::nullopt;
}

}  // namespace chronik::admin
