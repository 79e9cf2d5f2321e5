// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/blocking_keys.h"

#include <algorithm>
#include <format>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/printable.h"
#include "tools/ctl/bytes_text.h"
#include "tools/ctl/record_client.h"

namespace chronik::ctl {
namespace {

constexpr size_t kKeysNamed = 10;
constexpr size_t kKeyBytesShown = 100;  // in the table; JSON has the whole key
constexpr int32_t kOneBatch = 1;        // in bytes; a fetch returns its first batch whatever the limit

std::optional<std::string> ReadKey(const Globals& globals, const KafkaCluster& cluster, const Json::Value& row) {
  const int64_t offset = row["offset"].asInt64();
  const TopicPartition partition{row["topic"].asString(), row["partition"].asInt()};
  const RecordPage page = FetchRecords(globals, cluster, partition, offset, kOneBatch);
  const auto record = std::ranges::find(page.records, offset, &OwnedRecord::offset);
  return record != page.records.end() ? record->key : std::nullopt;
}

}  // namespace

Json::Value NameBlockingKeys(const Globals& globals, const KafkaCluster& cluster, const Json::Value& blockers) {
  std::vector<Json::Value> rows(blockers.begin(), blockers.end());
  std::ranges::stable_sort(rows, std::greater(), [](const Json::Value& row) { return row["waiting"].asInt64(); });
  rows.resize(std::min(rows.size(), kKeysNamed));
  Json::Value named(Json::arrayValue);
  std::set<std::string> unreadable;
  for (Json::Value& row : rows) {
    const std::string topic = row["topic"].asString();
    std::optional<std::string> key;
    try {
      if (!unreadable.contains(topic)) key = ReadKey(globals, cluster, row);
    } catch (const Failure& failure) {
      unreadable.insert(topic);
      Warn(std::format("the keys of topic '{}' are not shown: {}", topic, failure.what()));
    }
    PutBytes(&row, "key", key);
    named.append(row);
  }
  return named;
}

Table BlockingKeysTable(const Json::Value& named) {
  Table table({"TOPIC", "PARTITION", "OFFSET", "WAITING", "WINDOW", "KEY"});
  for (const Json::Value& row : named) {
    std::string key = row.isMember("key_base64") ? "base64:" + Text(row["key_base64"]) : Text(row["key"]);
    if (key.size() > kKeyBytesShown) key = Printable(key.substr(0, kKeyBytesShown)) + "...";
    table.Add({Text(row["topic"]), Text(row["partition"]), Text(row["offset"]), Text(row["waiting"]),
               Text(row["window"]), key});
  }
  return table;
}

}  // namespace chronik::ctl
