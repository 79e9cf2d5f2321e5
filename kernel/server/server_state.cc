// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/server_state.h"

#include <utility>

#include "kernel/base/event.h"
#include "kernel/base/log.h"
#include "kernel/base/printable.h"
#include "kernel/server/connection.h"
#include "kernel/server/greeting.h"

namespace chronik::server {

namespace {
using SteadyClock = std::chrono::steady_clock;
}  // namespace

namespace {

constexpr size_t kReasonBytesMax = 1000;  // a reason may quote a client
constexpr SteadyClock::duration kBetweenSearches = std::chrono::milliseconds(100);

struct Slowest {
  std::chrono::duration<double> keeps;
  std::weak_ptr<Connection> connection;
  Shard* shard = nullptr;
};

// Asks one shard after the other, then has the slowest of all closed where it belongs.
void Search(const std::shared_ptr<ServerState>& state, size_t next, Slowest slowest) {
  if (next == state->shards.size()) {
    if (slowest.shard == nullptr) return;
    return slowest.shard->Post([connection = std::move(slowest.connection)] {
      if (const auto found = connection.lock()) found->MakeWay();
    });
  }
  ShardState& shard = *state->shards[next];
  shard.shard->Post([state, next, &shard, slowest = std::move(slowest)]() mutable {
    if (shard.draining) return;  // the server stops, and the next shard may soon be gone
    for (const auto& connection : shard.connections) {
      const auto keeps = connection->KeepsMemory();
      if (keeps > slowest.keeps) slowest = {keeps, connection, shard.shard};
    }
    Search(state, next + 1, std::move(slowest));
  });
}

}  // namespace

void MakeRoom(const std::shared_ptr<ServerState>& state) {
  if (state->MaySearch()) Search(state, 0, {state->limits.partial_timeout, {}, nullptr});
}

bool ServerState::MaySearch() {
  const SteadyClock::rep now = SteadyClock::now().time_since_epoch().count();
  SteadyClock::rep next = next_search_.load();
  return now >= next && next_search_.compare_exchange_strong(next, now + kBetweenSearches.count());
}

bool ServerState::Enter() {
  if (connections_.fetch_add(1) < limits.connections_max) return true;
  Leave();
  return false;
}

void ServerState::Leave() {
  if (connections_.fetch_sub(1) != 1) return;
  // Under the lock, or a waiter that has just looked would miss it.
  const std::scoped_lock lock(mutex_);
  empty_.notify_all();
}

void ServerState::WaitUntilEmpty(SteadyClock::time_point deadline) {
  std::unique_lock lock(mutex_);
  empty_.wait_until(lock, deadline, [this] { return connections_.load() == 0; });
}

void ServerState::Refused(const std::string& peer, const std::string& why) {
  refused->Increment();
  RecordEvent({{"client", "refused"}, AddressOf(peer), "connection closed: " + why});
  const int64_t now = std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now().time_since_epoch()).count();
  int64_t last = last_refusal_logged_s_.load();
  if (now == last || !last_refusal_logged_s_.compare_exchange_strong(last, now)) {
    refusals_not_logged_.fetch_add(1);
    return;
  }
  const uint64_t more = refusals_not_logged_.exchange(0);
  CHRONIK_LOG(kWarn) << "connection from " << peer << " closed: " << Printable(why.substr(0, kReasonBytesMax))
                     << (more > 0 ? " (and " + std::to_string(more) + " others like it)" : "");
}

}  // namespace chronik::server
