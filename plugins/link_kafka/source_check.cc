// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/source_check.h"

#include <algorithm>
#include <deque>
#include <format>

#include "plugins/link_kafka/fetcher.h"
#include "plugins/link_kafka/remarks.h"

namespace chronik::link_kafka {

void SourceCheck::Run(uint32_t parts) {
  constexpr size_t kFailedBrokersMax = 2;  // each may take a timeout, while the operator waits
  bool reached_any =
      std::ranges::any_of(topology_.brokers, [this](const auto& broker) { return broker.second == source_.contact(); });
  std::vector<std::string> failures;
  for (const auto& [id, address] : topology_.brokers) {
    try {
      const bool usable = HasVersions(address, parts);
      reached_any = true;
      if (usable) TryFetch(id);
    } catch (const sdk::Error& error) {
      failures.push_back(std::format("the check of broker {} failed: {}", id, error.what()));
      if (failures.size() == kFailedBrokersMax) break;
    }
  }
  // A source that responds only at its bootstrap address advertises addresses that this node cannot use.
  for (const std::string& failure : failures) Remark(to_, failure, reached_any ? Severity::kNote : Severity::kProblem);
}

// Topics and groups may appear later, so their requests count even if there is none to send yet.
bool SourceCheck::HasVersions(const std::string& address, uint32_t parts) {
  std::vector<Api> needed{kFetch, kListOffsets, kDescribeConfigs};
  if ((parts & CHR_LINK_GROUPS) != 0) needed.push_back(kOffsetFetch);
  std::erase_if(needed, [&](const Api& api) { return source_.Supports(address, api); });
  for (const Api& api : needed)
    Remark(to_, std::format("source {}: {}", address, SourceCluster::LackOf(api)), Severity::kProblem);
  return needed.empty();
}

// An offset beyond any log's end makes the fetcher send all of its requests, and returns no records.
void SourceCheck::TryFetch(int32_t broker) {
  constexpr int64_t kBeyondTheEnd = int64_t{1} << 62;
  std::deque<std::string> ids;  // for the positions to point to
  std::vector<chr_link_position> positions;
  for (const std::string& name : topics_) {
    const Topology::Topic& topic = topology_.topics.at(name);
    const auto led = std::ranges::find(topic.leaders, broker, [](const auto& leader) { return leader.second.broker; });
    if (led == topic.leaders.end()) continue;
    positions.push_back({sdk::ToStr(name), sdk::ToStr(ids.emplace_back(topic.id.ToString())), kBeyondTheEnd, led->first,
                         -1, 1, CHR_LINK_EXACT_END});
  }
  if (positions.empty()) return;
  const chr_link_fetch fetch{sizeof fetch, broker, 1, 0, positions.data(), positions.size()};
  const std::vector<Outcome> outcomes = Fetcher(source_, Fetcher::Sessions::kNone).Fetch(fetch);
  for (size_t i = 0; i < outcomes.size(); ++i) Judge(std::string(sdk::ToView(positions[i].topic)), outcomes[i]);
}

void SourceCheck::Judge(const std::string& topic, const Outcome& outcome) {
  if (outcome.status == CHR_OK || outcome.status == CHR_E_RANGE || !remarked_topics_.insert(topic).second) return;
  if (outcome.error_code == ToInt16(protocol::KafkaError::kTopicAuthorizationFailed)) {
    Remark(
        to_,
        std::format("topic '{}' cannot be read: {}; allow `read` there, or exclude the topic", topic, outcome.message),
        Severity::kProblem);
  } else {
    Remark(to_, std::format("topic '{}' could not be checked: {}", topic, outcome.message), Severity::kNote);
  }
}

}  // namespace chronik::link_kafka
