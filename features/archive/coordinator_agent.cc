// SPDX-License-Identifier: Apache-2.0
#include "features/archive/coordinator_agent.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "features/archive/plan.h"
#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/coordinator/group_host.h"
#include "kernel/groups/copied_offset.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::undelete {
namespace {

constexpr std::chrono::milliseconds kSharePatience{300};

Error CoordinatorError(groups::GroupError error) {
  return {ErrorCode::kCoordinatorNotAvailable,
          std::format("a group coordinator responds with error {}", static_cast<int>(error))};
}

bool IsRetriable(groups::GroupError error) {
  using enum groups::GroupError;
  return error == kCoordinatorLoadInProgress || error == kCoordinatorNotAvailable || error == kNotCoordinator;
}

// Runs `start(i, callback)` for `count` parts. Fails if one of them does.
template <class Start>
void GatherOffsets(size_t count, Callback<Result<GroupOffsets>> done, Start start) {
  using Part = std::optional<Result<GroupOffsets>>;
  auto join = [done = std::move(done)](const std::vector<Part>& parts) mutable {
    GroupOffsets all;
    for (const Part& part : parts) {
      const Result<GroupOffsets>& offsets = part.value();
      if (!offsets.ok()) return done(offsets.error());
      all.insert(all.end(), offsets->begin(), offsets->end());
    }
    done(std::move(all));
  };
  GatherAll<Part>(count, std::move(join), [&start](size_t i, Callback<Part> slot) {
    start(i, [slot = std::move(slot)](Result<GroupOffsets> offsets) mutable { slot(std::move(offsets)); });
  });
}

}  // namespace

bool CoordinatorAgent::Handles(const Order& order, GroupId group) const {
  return !order.finished.contains(group) && context_.state().leader(group).leader == context_.self();
}

void CoordinatorAgent::CarryOut(const Order& order, Callback<Reports> done) {
  const metadata::ImagePtr image = context_.state().image;
  const metadata::TopicPtr topic = image->FindTopic(order.topic);
  const metadata::TopicPtr coordinators = image->FindTopic(coordinator::kOffsetsTopic);
  if (!topic || !coordinators) return done({});
  Reports reports;
  for (const metadata::Partition& partition : coordinators->partitions) {
    if (Handles(order, partition.group)) reports.by_group[partition.group] = {};
  }
  if (reports.by_group.empty()) return done({});
  auto respond = [reports, done = std::move(done)](Result<GroupOffsets> offsets) mutable {
    for (auto& [group, report] : reports.by_group)
      report = {.done = offsets.ok(), .problem = offsets.ok() ? "" : offsets.error().message};
    if (offsets.ok()) reports.offsets = *std::move(offsets);
    done(std::move(reports));
  };
  if (order.kind == Order::Kind::kListOffsets) return List(topic, std::move(respond));
  if (order.kind == Order::Kind::kRestoreOffsets) {
    // A late order must not rewind the groups of a topic that is in use again.
    const metadata::KeptTopicPtr source = metadata::RestoreSourceOf(*image, topic->configs);
    return Commit(order, *topic, source ? CappedAt(order.ends, GroupOffsetsIn(source->configs)) : GroupOffsets(),
                  std::move(respond));
  }
  List(topic, [this, topic, order, respond = std::move(respond)](const Result<GroupOffsets>& offsets) mutable {
    if (!offsets.ok()) return respond(offsets);
    if (!context_.serving()) return respond(controller::ShuttingDown());
    Commit(order, *topic, CappedAt(order.ends, Beyond(order.ends, *offsets)), std::move(respond));
  });
}

void CoordinatorAgent::AbortTransactions(const Order& order, Callback<Reports> done) {
  const metadata::TopicPtr topic = context_.state().image->FindTopic(order.topic);
  if (!topic) return done({});
  const auto producers = std::make_shared<std::vector<int64_t>>();
  for (const ProducerId producer : order.producers) producers->push_back(producer.value);
  auto abort = [this, topic, done = std::move(done)](const txn::ListTransactionsReply& reply) mutable {
    if (!context_.serving()) return done({});
    for (const txn::ListTransactionsReply::Listed& open : reply.transactions)
      transactions_.AskTransactionCoordinator(open.id, txn::AbortForDeletion{open.id, topic->name}, [](const auto&) {});
    done({});
  };
  transactions_.ListTransactions({.states = std::set{txn::State::kOngoing}, .producers = producers}, std::move(abort));
}

void CoordinatorAgent::List(const metadata::TopicPtr& topic, OffsetsCallback done) {
  groups_.ListGroups({}, [this, topic, done = std::move(done)](const groups::ListGroupsReply& reply) mutable {
    if (!context_.serving()) return done(controller::ShuttingDown());
    if (reply.error != groups::GroupError::kNone) return done(CoordinatorError(reply.error));
    GatherOffsets(reply.groups.size(), std::move(done), [&](size_t i, OffsetsCallback slot) {
      const groups::ListGroupsReply::Group& group = reply.groups[i];
      group.type == "share" ? ListOfShareGroup(group.id, topic, std::move(slot))
                            : ListOfConsumers(group.id, topic, std::move(slot));
    });
  });
}

void CoordinatorAgent::ListOfConsumers(const std::string& group, const metadata::TopicPtr& topic,
                                       OffsetsCallback done) {
  groups::OffsetFetch fetch;
  fetch.group = group;
  groups_.AskGroup(group, fetch, [group, topic, done = std::move(done)](const groups::Response& response) mutable {
    const auto& reply = std::get<groups::OffsetFetchReply>(response);
    if (reply.error != groups::GroupError::kNone) return done(CoordinatorError(reply.error));
    GroupOffsets offsets;
    for (const groups::OffsetFetchReply::Partition& one : reply.partitions) {
      if (one.topic == topic->name && one.offset >= 0)
        offsets.push_back({group, false, PartitionId(one.partition), Offset(one.offset), one.metadata});
    }
    done(std::move(offsets));
  });
}

// If a partition's leader does not answer, the coordinator knows an earlier start offset.
void CoordinatorAgent::ListOfShareGroup(const std::string& group, const metadata::TopicPtr& topic,
                                        OffsetsCallback done) {
  auto take = [group, topic, done = std::move(done)](const groups::Response& response) mutable {
    const auto& reply = std::get<groups::ShareOffsetsReply>(response);
    if (IsRetriable(reply.error)) return done(CoordinatorError(reply.error));
    GroupOffsets offsets;
    for (const groups::ShareOffsetsReply::Partition& one : reply.partitions) {
      const Offset start = one.report.error ? one.order.start : one.report.start;
      if (one.topic_id == topic->id && start >= Offset(0))
        offsets.push_back({group, true, PartitionId(one.partition), start});
    }
    done(std::move(offsets));
  };
  groups_.AskGroup(group, groups::ShareOffsets{group, kSharePatience}, std::move(take));
}

// A group that is refused for good, such as one at its limits, must not hold up the others.
void CoordinatorAgent::Commit(const Order& order, const metadata::Topic& topic, const GroupOffsets& offsets,
                              OffsetsCallback done) {
  std::map<std::string, groups::CopyOffsets> requests;
  for (const GroupOffset& one : offsets) {
    if (const auto place = groups_.CoordinatorOf(one.group); !place || !Handles(order, place->group)) continue;
    requests.try_emplace(one.group, groups::CopyOffsets{one.group, one.share, groups::kReplacesOwnOffsets})
        .first->second.partitions.push_back(
            {topic.name, topic.id, one.partition.value, one.offset.value, one.metadata});
  }
  auto next = requests.begin();
  GatherOffsets(requests.size(), std::move(done), [&](size_t, OffsetsCallback slot) {
    const auto& [group, request] = *next++;
    auto take = [subject = std::format("group '{}' on topic '{}'", group, topic.name),
                 slot = std::move(slot)](const groups::Response& response) mutable {
      const auto& reply = std::get<groups::CopyOffsetsReply>(response);
      if (IsRetriable(reply.error)) return slot(CoordinatorError(reply.error));
      if (reply.error != groups::GroupError::kNone || reply.own > 0) {
        CHRONIK_LOG(kWarn) << "the offsets of " << subject << " could not be set; see `chronikctl group reset-offsets`";
      } else {
        CHRONIK_LOG(kInfo) << "the offsets of " << subject << " are set";
      }
      slot(GroupOffsets());
    };
    groups_.AskGroup(group, request, std::move(take));
  });
}

}  // namespace chronik::undelete
