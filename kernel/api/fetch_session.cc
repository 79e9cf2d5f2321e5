// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/fetch_session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "kernel/metadata/topic_name.h"

namespace chronik::api {
namespace {

constexpr int32_t kFinalEpoch = -1;   // close the session, if any
constexpr int32_t kInitialEpoch = 0;  // open one

void AddPartitions(const protocol::FetchRequest& request, FetchSession& session) {
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const auto [at, added] = session.partitions.try_emplace({topic.topic, topic.topic_id, partition.partition});
      at->second.request = partition;
      if (added) session.MoveToEnd(at->second);
    }
  }
}

}  // namespace

std::vector<std::pair<FetchKey, protocol::FetchRequest::FetchPartition>> FetchSession::InTurn() const {
  std::vector<const std::pair<const FetchKey, FetchedPartition>*> rows;
  rows.reserve(partitions.size());
  for (const auto& row : partitions) rows.push_back(&row);
  std::ranges::sort(rows, {}, [](const auto* row) { return row->second.turn; });
  std::vector<std::pair<FetchKey, protocol::FetchRequest::FetchPartition>> out;
  out.reserve(rows.size());
  for (const auto* row : rows) out.emplace_back(row->first, row->second.request);
  return out;
}

// What is kept of a partition includes the name of its topic, which the client sends but once.
bool FetchSessionCache::IsTooMuch(const protocol::FetchRequest& request) {
  size_t partitions = 0;
  for (const auto& topic : request.topics) {
    if (topic.topic.size() > metadata::kMaxTopicNameBytes) return true;
    partitions += topic.partitions.size();
  }
  return partitions > kPartitionsPerRequest;
}

FetchSessionCache::Begun FetchSessionCache::Begin(const protocol::FetchRequest& request, bool by_id, Instant now) {
  using enum protocol::KafkaError;
  if (IsTooMuch(request)) return {kInvalidRequest, nullptr, false};
  if (request.session_epoch == kFinalEpoch || request.session_epoch == kInitialEpoch) {
    if (const auto replaced = sessions_.find(request.session_id); replaced != sessions_.end()) Drop(replaced);
    auto session = std::make_shared<FetchSession>();
    session->by_id = by_id;
    AddPartitions(request, *session);
    if (request.session_epoch == kInitialEpoch && !session->partitions.empty() && MakeRoom(*session, now)) {
      session->id = NewId();
      session->last_used = now;
      sessions_[session->id] = session;
    }
    return {kNone, std::move(session), false};
  }
  const auto found = sessions_.find(request.session_id);
  if (found == sessions_.end()) return {kFetchSessionIdNotFound, nullptr, false};
  FetchSession& session = *found->second;
  if (request.session_epoch != session.next_epoch) return {kInvalidFetchSessionEpoch, nullptr, false};
  if (session.by_id != by_id) return {kFetchSessionTopicIdError, nullptr, false};
  session.next_epoch = session.next_epoch == std::numeric_limits<int32_t>::max() ? 1 : session.next_epoch + 1;
  session.last_used = now;
  for (const auto& topic : request.forgotten_topics_data) {
    for (const int32_t partition : topic.partitions) session.partitions.erase({topic.topic, topic.topic_id, partition});
  }
  AddPartitions(request, session);
  const FetchSessionPtr used = found->second;
  if (session.partitions.empty() || !TryCount(session)) {
    Drop(found);
    session.id = 0;  // which tells the client to begin anew
  }
  return {kNone, used, true};
}

int32_t FetchSessionCache::NewId() const {
  int32_t id = 0;
  while (id == 0 || sessions_.contains(id))
    id = static_cast<int32_t>((random_() & INT32_MAX) % (INT32_MAX / caches_) * caches_ + number_);
  return id;
}

// A full cache gives up the sessions that have been idle longest, if that was long; otherwise the client goes without
// one.
bool FetchSessionCache::MakeRoom(FetchSession& session, Instant now) {
  while (!TryAdmit(session)) {
    const auto oldest = std::min_element(sessions_.begin(), sessions_.end(), [](const auto& a, const auto& b) {
      return a.second->last_used < b.second->last_used;
    });
    if (oldest == sessions_.end() || now - oldest->second->last_used < kIdleBeforeEviction) {
      ++limits_.refusals;
      return false;
    }
    Drop(oldest);
  }
  return true;
}

bool FetchSessionCache::TryAdmit(FetchSession& session) {
  if (!limits_.sessions.TryTake(1)) return false;
  if (TryCount(session)) return true;
  limits_.sessions.Release(1);
  return false;
}

bool FetchSessionCache::TryCount(FetchSession& session) {
  const size_t partitions = session.partitions.size();
  if (partitions > session.counted && !limits_.partitions.TryTake(partitions - session.counted)) return false;
  if (partitions < session.counted) limits_.partitions.Release(session.counted - partitions);
  session.counted = partitions;
  return true;
}

void FetchSessionCache::Drop(Sessions::iterator session) {
  limits_.partitions.Release(session->second->counted);
  limits_.sessions.Release(1);
  sessions_.erase(session);
}

}  // namespace chronik::api
