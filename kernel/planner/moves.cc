// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/moves.h"

#include <map>
#include <string>
#include <utility>

namespace chronik::planner {

std::vector<metadata::Command> CommandsFor(const metadata::MetadataImage& image,
                                           const std::vector<model::MoveReport>& moves) {
  std::map<std::string, metadata::MovePartitions> by_topic;
  for (const model::MoveReport& move : moves) {
    const metadata::TopicPtr topic = image.FindTopic(move.topic);
    by_topic[move.topic].id = topic->id;
    by_topic[move.topic].moves.push_back(
        {{move.partition, move.to}, topic->partitions[static_cast<size_t>(move.partition.value)].moves, move.cause});
  }
  std::vector<metadata::Command> commands;
  commands.reserve(by_topic.size());
  for (auto& [name, planned] : by_topic) commands.emplace_back(std::move(planned));
  return commands;
}

}  // namespace chronik::planner
