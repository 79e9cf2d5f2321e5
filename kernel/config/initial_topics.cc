// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/initial_topics.h"

#include <limits>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include "kernel/base/printable.h"
#include "kernel/metadata/config_value.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::config {
namespace {

// -1, the broker's default, for a field that is left out.
template <class Count>
std::optional<Count> CountAt(const std::vector<std::string>& fields, size_t index) {
  if (index >= fields.size()) return -1;
  const int64_t count = metadata::ParseConfigInteger(fields[index]).value_or(0);
  return count >= 1 && count <= std::numeric_limits<Count>::max() ? std::optional(static_cast<Count>(count))
                                                                  : std::nullopt;
}

std::optional<model::NewTopic> ParseInitialTopic(const std::string& entry) {
  constexpr size_t kPolicyField = 3;
  std::vector<std::string> fields;
  for (const auto field : std::views::split(entry, ':')) fields.emplace_back(field.begin(), field.end());
  const std::optional<int32_t> partitions = CountAt<int32_t>(fields, 1);
  const std::optional<int16_t> replicas = CountAt<int16_t>(fields, 2);
  if (fields.empty() || fields.size() > kPolicyField + 1 || !partitions || !replicas ||
      !metadata::ValidateTopicName(fields.front()).ok() || metadata::IsInternalTopic(fields.front()))
    return std::nullopt;
  model::NewTopic topic{fields.front(), *partitions, *replicas, {}, {}};
  if (fields.size() <= kPolicyField) return topic;
  if (!metadata::CheckTopicConfig(metadata::kCleanupPolicy, fields.back()).ok()) return std::nullopt;
  topic.configs.emplace_back(metadata::kCleanupPolicy, fields.back());
  return topic;
}

}  // namespace

Result<std::vector<model::NewTopic>> ParseInitialTopics(const std::vector<std::string>& entries) {
  std::vector<model::NewTopic> topics;
  for (const std::string& entry : entries) {
    std::optional<model::NewTopic> topic = ParseInitialTopic(entry);
    if (!topic)
      return Error{ErrorCode::kConfig, "'" + Printable(entry) + "' is not TOPIC:PARTITIONS:REPLICAS[:CLEANUP_POLICY]"};
    topics.push_back(*std::move(topic));
  }
  return topics;
}

}  // namespace chronik::config
