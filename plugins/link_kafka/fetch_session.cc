// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/fetch_session.h"

#include <utility>

#include "plugins/link_kafka/responses.h"

namespace chronik::link_kafka {

protocol::FetchRequest FetchSession::Reduce(protocol::FetchRequest request) {
  constexpr int32_t kSessionless = -1;
  sent_epoch_ = std::exchange(next_epoch_, 0);
  auto before = std::exchange(partitions_, {});
  if (!incremental()) before.clear();
  for (auto& topic : request.topics) {
    for (const auto& wanted : std::exchange(topic.partitions, {})) {
      const Key key{topic.topic, topic.topic_id, wanted.partition};
      const auto known = before.extract(key);
      partitions_[key] = {wanted, known ? known.mapped().bounds : std::nullopt};
      if (!known || known.mapped().request != wanted) topic.partitions.push_back(wanted);
    }
  }
  std::erase_if(request.topics, [](const auto& topic) { return topic.partitions.empty(); });
  auto& forgotten = request.forgotten_topics_data;
  for (const auto& [key, partition] : before) {
    if (forgotten.empty() || forgotten.back().topic != key.topic) forgotten.push_back({key.topic, key.id, {}});
    forgotten.back().partitions.push_back(key.partition);
  }
  if (!incremental() && partitions_.size() < kPartitionsMin) sent_epoch_ = kSessionless;
  request.session_id = id_;  // a full request closes that session
  request.session_epoch = sent_epoch_;
  return request;
}

bool FetchSession::Complete(protocol::FetchResponse& response) {
  if (response.error_code != 0) return !incremental();
  id_ = response.session_id;
  // A withheld response advances the epoch of a session, but opens none. Its news come with the next one.
  if (IsWithheld(response) && !incremental()) return true;
  NoteBounds(response);
  if (incremental() && !IsWithheld(response) && !AddUnchanged(response)) return false;
  if (id_ != 0) next_epoch_ = sent_epoch_ == INT32_MAX ? 1 : sent_epoch_ + 1;
  return true;
}

void FetchSession::NoteBounds(const protocol::FetchResponse& response) {
  // A response has either the name or the id of a topic.
  std::map<TopicId, std::string> names;
  std::map<std::string, TopicId> ids;
  for (const auto& [key, partition] : partitions_) {
    if (ids.try_emplace(key.topic, key.id).second) names[key.id] = key.topic;
  }
  for (const auto& topic : response.responses) {
    const std::string& name = topic.topic.empty() ? names[topic.topic_id] : topic.topic;
    for (const auto& data : topic.partitions) {
      const auto found = partitions_.find({name, ids[name], data.partition_index});
      if (found == partitions_.end()) continue;
      const bool sound = data.error_code == 0 && !Diverges(data) && data.preferred_read_replica < 0;
      found->second.responded = true;
      found->second.bounds = sound ? std::optional(Bounds{data.log_start_offset, data.high_watermark}) : std::nullopt;
    }
  }
}

bool FetchSession::AddUnchanged(protocol::FetchResponse& response) const {
  for (const auto& [key, partition] : partitions_) {
    if (partition.responded) continue;
    const std::optional<Bounds> bounds = partition.bounds;
    if (!bounds) return false;
    if (response.responses.empty() || response.responses.back().topic != key.topic)
      response.responses.push_back({key.topic, key.id, {}});
    auto& data = response.responses.back().partitions.emplace_back();
    data.partition_index = key.partition;
    data.log_start_offset = bounds->start;
    data.high_watermark = bounds->end;
  }
  return true;
}

}  // namespace chronik::link_kafka
