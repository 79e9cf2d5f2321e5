// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/fetcher.h"

#include <chronik/sdk/guard.h>
#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "kernel/protocol/generated/list_offsets.h"

namespace chronik::link_kafka {
namespace {

constexpr int64_t kEarliest = -2;
constexpr int64_t kLatest = -1;

Outcome LeftOut() { return {CHR_E_IO, "the source's response lacks the partition"}; }

}  // namespace

std::vector<Outcome> Fetcher::Fetch(const chr_link_fetch& fetch) {
  const std::span positions(fetch.positions, fetch.count);
  std::set<std::string> topics;
  for (const chr_link_position& position : positions) {
    topics.emplace(sdk::ToView(position.topic));
    stale_ |= fetch.route == CHR_LINK_NO_ROUTE || source_.topology().Locate(position).route != fetch.route;
  }
  if (std::exchange(stale_, true)) source_.Refresh(topics);

  std::vector<Outcome> outcomes(positions.size());
  std::vector<Item> items;
  for (size_t i = 0; i < positions.size(); ++i) {
    Outcome& outcome = outcomes[i] = source_.topology().Locate(positions[i]);
    if (outcome.status == CHR_OK && outcome.route != fetch.route)
      outcome = {CHR_E_BUSY, "the source's leader has changed", outcome.route};
    if (outcome.status != CHR_OK) continue;
    const std::string topic(sdk::ToView(positions[i].topic));
    const int32_t leader_epoch = source_.topology().topics.at(topic).leaders.at(positions[i].partition).epoch;
    if (leader_epoch >= 0 && leader_epoch < positions[i].epoch) {
      outcome = {CHR_E_RANGE, "the source was truncated: its leader epoch is back at " + std::to_string(leader_epoch)};
    } else {
      items.push_back({&positions[i], topic, leader_epoch, &outcome});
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
  stale_ = std::ranges::any_of(outcomes, [](const Outcome& outcome) { return outcome.status != CHR_OK; });
  return outcomes;
}

void Fetcher::ReadRecords(const chr_link_fetch& fetch, const std::vector<Item>& items) {
  constexpr int16_t kWithEpochs = 12;
  constexpr int16_t kWithTopicIds = 13;
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<int32_t>(fetch.max_wait_ms);
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(fetch.max_bytes);
  std::map<TopicId, std::string> names;
  std::map<std::pair<std::string, int32_t>, const Item*> asked;
  for (const Item& item : items) {
    const chr_link_position& at = *item.position;
    const TopicId id = source_.topology().topics.at(item.topic).id;
    if (request.topics.empty() || request.topics.back().topic != item.topic)
      request.topics.push_back({item.topic, id, {}});
    request.topics.back().partitions.push_back(
        {at.partition, item.leader_epoch, at.offset, at.epoch, -1, static_cast<int32_t>(at.max_bytes), {}});
    names[id] = item.topic;
    asked[{item.topic, at.partition}] = &item;
  }
  const auto response =
      source_.Call<protocol::FetchResponse>(source_.topology().brokers.at(fetch.route), request, kWithEpochs,
                                            names.contains(TopicId()) ? kWithEpochs : kWithTopicIds);
  // A throttled response is empty.
  const Outcome missing =
      response.throttle_time_ms > 0 ? Outcome{CHR_E_BUSY, "the source throttles the link", fetch.route} : LeftOut();
  for (const Item& item : items) *item.outcome = response.error_code != 0 ? Refused(response.error_code) : missing;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      if (const auto item =
              asked.extract({topic.topic.empty() ? names[topic.topic_id] : topic.topic, data.partition_index}))
        *item.mapped()->outcome = OutcomeOf(data, *item.mapped()->position, fetch.route);
    }
  }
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
      source_.Call<protocol::ListOffsetsResponse>(source_.topology().brokers.at(route), request, 5, 7);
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
