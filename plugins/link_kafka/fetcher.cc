// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/fetcher.h"

#include <chronik/sdk/guard.h>
#include <algorithm>
#include <format>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "sdk/kafka/messages.h"

namespace chronik::link_kafka {
namespace {

constexpr int64_t kEarliest = -2;
constexpr int64_t kLatest = -1;

Outcome LeftOut() { return {CHR_E_IO, "the source's response lacks the partition"}; }

}  // namespace

std::vector<Outcome> Fetcher::Fetch(const chr_link_fetch& fetch) {
  const std::span positions(fetch.positions, fetch.count);
  RefreshTopology(fetch);
  std::vector<Outcome> outcomes(positions.size());
  std::vector<Item> items;
  for (size_t i = 0; i < positions.size(); ++i) {
    Outcome& outcome = outcomes[i] = source_.topology().Locate(positions[i]);
    if (outcome.status == CHR_OK && outcome.route != fetch.route)
      outcome = {CHR_E_BUSY, "the source's leader has changed", outcome.route};
    if (outcome.status != CHR_OK) continue;
    const std::string topic(sdk::ToView(positions[i].topic));
    const Topology::Topic& known = source_.topology().topics.at(topic);
    const int32_t leader_epoch = known.leaders.at(positions[i].partition).epoch;
    if (leader_epoch >= 0 && leader_epoch < positions[i].epoch) {
      outcome = {CHR_E_RANGE, std::format("the source was truncated: its leader epoch is back at {}", leader_epoch)};
    } else {
      items.push_back({&positions[i], topic, known.id, leader_epoch, &outcome});
    }
  }
  if (!items.empty()) ReadRecords(fetch, items);

  // A new leader's high watermark may be behind in a Fetch, but not in ListOffsets.
  std::erase_if(items, [](const Item& item) {
    return item.outcome->status != CHR_OK ||
           (item.outcome->start >= 0 && (item.position->flags & CHR_LINK_EXACT_END) == 0);
  });
  std::vector<Item> out_of_range;
  std::ranges::copy_if(items, std::back_inserter(out_of_range),
                       [](const Item& item) { return item.outcome->start < 0; });
  ListOffsets(fetch.route, out_of_range, kEarliest, &Outcome::start);
  ListOffsets(fetch.route, items, kLatest, &Outcome::end);
  for (const Item& item : out_of_range) {
    if (item.outcome->status == CHR_OK && item.position->offset >= item.outcome->start)
      *item.outcome = Truncated(item.outcome->end, *item.position);
  }
  stale_ = std::ranges::any_of(outcomes, [](const Outcome& one) { return one.status != CHR_OK && !one.throttled; });
  connected_to_ = source_.ConnectedAddress(fetch.route);
  return outcomes;
}

void Fetcher::RefreshTopology(const chr_link_fetch& fetch) {
  if (std::exchange(route_, fetch.route) != fetch.route) {
    session_ = {};
    pacer_ = {};
    connected_to_.clear();
  }
  std::set<std::string> topics;
  for (const chr_link_position& position : std::span(fetch.positions, fetch.count)) {
    topics.emplace(sdk::ToView(position.topic));
    stale_ |= fetch.route == CHR_LINK_NO_ROUTE || source_.topology().Locate(position).route != fetch.route;
  }
  const std::string address = std::exchange(connected_to_, {});
  if (std::exchange(stale_, true)) source_.Refresh(topics);
  // Refresh passes over a broker that fails. The host has to know, because the broker may return with another log.
  if (!address.empty() && address != source_.ConnectedAddress(fetch.route))
    throw sdk::Error(CHR_E_IO, "source " + address + ": the connection was lost");
}

void Fetcher::ReadRecords(const chr_link_fetch& fetch, const std::vector<Item>& items) {
  for (const Item& item : items) *item.outcome = Throttled(fetch.route);
  if (!source_.AwaitThrottle(fetch.route, pacer_.due())) return;
  const auto request =
      RequestFor(items, pacer_.Begin(fetch.max_bytes, std::chrono::steady_clock::now()), fetch.max_wait_ms);
  if (sessions_ == Sessions::kNone) return TakeResponse(fetch.route, Send(fetch.route, request, items), items);
  auto response = Send(fetch.route, session_.Reduce(request), items);
  while (!session_.Complete(response)) response = Send(fetch.route, session_.Reduce(request), items);
  TakeResponse(fetch.route, response, items);
  if (session_.incremental() &&
      std::ranges::any_of(items, [](const Item& item) { return !item.outcome->batches.empty(); }))
    ServeInHostOrder(fetch.route, items);
}

// Returns the items that have records at the source, and come before the first that got a whole batch.
std::vector<Fetcher::Item> Fetcher::PassedOver(const std::vector<Item>& items) {
  std::vector<Item> passed;
  for (const Item& item : items) {
    if (FirstBatchBytes(item.outcome->batches) > 0) break;
    if (item.outcome->status == CHR_OK && item.position->offset < item.outcome->end) passed.push_back(item);
  }
  return passed;
}

// The host takes an empty outcome before the first batch as proof that there is no record (LK-4). In a session, a later
// position may have used up the limit. One more batch, fetched outside the session, restores the rule. The first
// position yields it, unless compaction has removed its records.
void Fetcher::ServeInHostOrder(int32_t route, const std::vector<Item>& items) {
  bool throttled = false;
  for (const size_t count : {size_t{1}, items.size()}) {
    std::vector<Item> passed = PassedOver(items);
    if (passed.empty()) return;
    passed.resize(std::min(passed.size(), count));
    for (const Item& item : passed) *item.outcome = Throttled(route);
    if (!throttled && source_.AwaitThrottle(route, {}))
      TakeResponse(route, Send(route, RequestFor(passed, 1, 0), passed), passed);
    throttled = passed.front().outcome->throttled;
  }
}

protocol::FetchRequest Fetcher::RequestFor(const std::vector<Item>& items, uint32_t max_bytes, uint32_t max_wait_ms) {
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<int32_t>(max_wait_ms);
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(max_bytes);
  for (const Item& item : items) {
    const chr_link_position& at = *item.position;
    if (request.topics.empty() || request.topics.back().topic != item.topic)
      request.topics.push_back({item.topic, item.topic_id, {}});
    request.topics.back().partitions.push_back(
        {at.partition, item.leader_epoch, at.offset, at.epoch, -1, static_cast<int32_t>(at.max_bytes), {}});
  }
  return request;
}

protocol::FetchResponse Fetcher::Send(int32_t route, const protocol::FetchRequest& request,
                                      const std::vector<Item>& items) {
  constexpr int16_t kWithTopicIds = 13;
  const bool lacks_id = std::ranges::any_of(items, [](const Item& item) { return item.topic_id.IsZero(); });
  return source_.Call<protocol::FetchResponse>(source_.topology().brokers.at(route), request,
                                               lacks_id ? kFetch.Below(kWithTopicIds) : kFetch);
}

void Fetcher::TakeResponse(int32_t route, const protocol::FetchResponse& response, const std::vector<Item>& items) {
  const Outcome missing = IsWithheld(response) ? Throttled(route) : LeftOut();
  std::map<TopicId, std::string> names;
  std::map<std::pair<std::string, int32_t>, const Item*> asked;
  for (const Item& item : items) {
    names[item.topic_id] = item.topic;
    asked[{item.topic, item.position->partition}] = &item;
    *item.outcome = response.error_code != 0 ? Refused(response.error_code) : missing;
  }
  size_t bytes = 0;
  size_t batch_bytes = 0;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const auto item =
          asked.extract({topic.topic.empty() ? names[topic.topic_id] : topic.topic, data.partition_index});
      if (!item) continue;
      const Outcome& outcome = *item.mapped()->outcome = OutcomeOf(data, *item.mapped()->position, route);
      if (bytes == 0) batch_bytes = FirstBatchBytes(outcome.batches);
      bytes += outcome.batches.size();
    }
  }
  const auto now = std::chrono::steady_clock::now();
  if (bytes > 0) pacer_.OnRecords(bytes, batch_bytes, now);
  if (response.throttle_time_ms > 0) pacer_.OnThrottle(now);
}

void Fetcher::ListOffsets(int32_t route, const std::vector<Item>& items, int64_t timestamp, int64_t Outcome::* bound) {
  if (items.empty()) return;
  std::map<std::pair<std::string, int32_t>, const Item*> asked;
  for (const Item& item : items) asked[{item.topic, item.position->partition}] = &item;
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const auto& [name, item] : asked) {
    if (request.topics.empty() || request.topics.back().name != name.first) request.topics.push_back({name.first, {}});
    request.topics.back().partitions.push_back({name.second, item->leader_epoch, timestamp});
  }
  const auto response =
      source_.Call<protocol::ListOffsetsResponse>(source_.topology().brokers.at(route), request, kListOffsets);
  for (const auto& topic : response.topics) {
    for (const auto& data : topic.partitions) {
      const auto item = asked.extract({topic.name, data.partition_index});
      if (item) item.mapped()->outcome->*bound = data.offset;
      if (item && data.error_code != 0) *item.mapped()->outcome = Refused(data.error_code);
    }
  }
  for (const auto& [name, item] : asked) *item->outcome = LeftOut();
}

}  // namespace chronik::link_kafka
