// SPDX-License-Identifier: Apache-2.0
#include "features/queues/share_sessions.h"
#include "kernel/base/invariant.h"

#include <algorithm>

namespace chronik::api {

ShareSessions::Turn ShareSessions::Begin(const Request& request) {
  using enum protocol::KafkaError;
  const std::scoped_lock lock(mutex_);
  auto found = sessions_.find(request.key);
  if (request.epoch == kOpeningEpoch) {
    if (found == sessions_.end()) found = sessions_.emplace(request.key, Session{++last_holder_}).first;
    found->second.connection = request.connection;
    found->second.partitions.clear();
  } else if (found == sessions_.end()) {
    return {kShareSessionNotFound};
  } else if (request.epoch != kClosingEpoch && request.epoch != found->second.epoch) {
    return {kInvalidShareSessionEpoch};
  }

  Session& session = found->second;
  Turn turn{kNone, session.holder};
  session.epoch = request.epoch % INT32_MAX + 1;
  session.partitions.insert(request.added.begin(), request.added.end());
  for (const Partition& partition : request.forgotten) session.partitions.erase(partition);
  const size_t before = bytes_;
  Count(found);
  if (bytes_ > std::max(before, bytes_max_) && request.epoch != kClosingEpoch) turn.error = kShareSessionLimitReached;
  if (turn.error != kNone || request.epoch == kClosingEpoch) {
    End(found, turn.releases);
  } else if (request.fetches) {
    std::ranges::rotate_copy(session.partitions, session.partitions.upper_bound(session.served),
                             std::back_inserter(turn.partitions));
    if (!turn.partitions.empty()) session.first = turn.partitions.front();
  }
  return turn;
}

bool ShareSessions::NoteLocks(const Key& key, share::Holder holder,
                              const std::vector<model::PartitionRef>& partitions) {
  const std::scoped_lock lock(mutex_);
  const auto found = sessions_.find(key);
  if (found == sessions_.end() || found->second.holder != holder) return false;
  for (const model::PartitionRef& partition : partitions) found->second.locked.try_emplace(partition.group, partition);
  if (!partitions.empty()) found->second.served = found->second.first;
  Count(found);
  return true;
}

ShareSessions::Releases ShareSessions::OnClosed(const void* connection) {
  const std::scoped_lock lock(mutex_);
  Releases releases;
  for (auto at = sessions_.begin(); at != sessions_.end();)
    at = at->second.connection == connection ? End(at, releases) : std::next(at);
  return releases;
}

std::map<share::Holder, std::string> ShareSessions::MembersOf(const std::string& group) {
  const std::scoped_lock lock(mutex_);
  std::map<share::Holder, std::string> members;
  for (auto at = sessions_.lower_bound({group, ""}); at != sessions_.end() && at->first.first == group; ++at)
    members[at->second.holder] = at->first.second;
  return members;
}

// The figures include a fetch that waits.
void ShareSessions::Count(Table::iterator session) {
  constexpr size_t kSessionBytes = 2048;
  constexpr size_t kPartitionBytes = 512;
  auto& [key, state] = *session;
  const size_t bytes = kSessionBytes + 2 * (key.first.size() + key.second.size()) +
                       std::max(state.partitions.size(), state.locked.size()) * kPartitionBytes;
  bytes_ += bytes - std::exchange(state.bytes, bytes);
}

ShareSessions::Table::iterator ShareSessions::End(Table::iterator session, Releases& releases) {
  const auto& [key, state] = *session;
  for (const auto& [group, partition] : state.locked)
    releases.push_back({partition, key.first, state.holder, {}, true});
  CHRONIK_CHECK(state.bytes <= bytes_) << "a share session was not counted";
  bytes_ -= state.bytes;
  return sessions_.erase(session);
}

}  // namespace chronik::api
