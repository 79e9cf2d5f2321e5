// SPDX-License-Identifier: Apache-2.0
// What DescribeConfigs shows of a broker: the synonyms of topic configs, and what tools look for. Names, types and
// defaults are those of Kafka 4.4; whoever answers the request puts in the values this broker really runs with.
#include <algorithm>
#include <array>
#include <vector>

#include "kernel/metadata/topic_config.h"

namespace chronik::metadata {
namespace {

// name, type, default, synonym (none), use, doc
constexpr std::array kOwnKeys = std::to_array<ConfigKey>({
    {"auto.create.topics.enable",
     ConfigType::kBoolean,
     "true",
     {},
     ConfigUse::kHonoured,
     "Whether a topic that a client asks for is created."},
    {"authorizer.class.name",
     ConfigType::kString,
     "",
     {},
     ConfigUse::kHonoured,
     "Set if security.authorization is on."},
    {"broker.id", ConfigType::kInt, "-1", {}, ConfigUse::kHonoured, "This broker's node id."},
    {"broker.rack", ConfigType::kString, "", {}, ConfigUse::kHonoured, "The rack or zone this broker is in."},
    {"default.replication.factor",
     ConfigType::kInt,
     "1",
     {},
     ConfigUse::kHonoured,
     "Replication factor of topics that are created without one."},
    {"delete.topic.enable", ConfigType::kBoolean, "true", {}, ConfigUse::kHonoured, "Whether topics can be deleted."},
    {"fetch.max.bytes",
     ConfigType::kInt,
     "57671680",
     {},
     ConfigUse::kHonoured,
     "Most bytes that one Fetch response carries."},
    {"num.partitions",
     ConfigType::kInt,
     "1",
     {},
     ConfigUse::kHonoured,
     "Partitions of topics that are created without a number."},
    {"producer.id.expiration.ms",
     ConfigType::kInt,
     "86400000",
     {},
     ConfigUse::kHonoured,
     "Time after which an idle producer's state is forgotten, in ms."},
    {"replica.lag.time.max.ms",
     ConfigType::kLong,
     "30000",
     {},
     ConfigUse::kHonoured,
     "How long a replica may stay behind before it leaves the in-sync replicas, in ms."},
    {"socket.request.max.bytes",
     ConfigType::kInt,
     "104857600",
     {},
     ConfigUse::kHonoured,
     "Largest request accepted, in bytes."},
    {"advertised.listeners",
     ConfigType::kList,
     "",
     {},
     ConfigUse::kHonoured,
     "The address that clients are told to connect to."},
    {"connections.max.idle.ms",
     ConfigType::kLong,
     "600000",
     {},
     ConfigUse::kHonoured,
     "Time after which an idle connection is closed, in ms."},
    {"group.consumer.heartbeat.interval.ms",
     ConfigType::kInt,
     "5000",
     {},
     ConfigUse::kHonoured,
     "Heartbeat interval of KIP-848 consumers, in ms."},
    {"group.consumer.session.timeout.ms",
     ConfigType::kInt,
     "45000",
     {},
     ConfigUse::kHonoured,
     "Session timeout of KIP-848 consumers, in ms."},
    {"group.initial.rebalance.delay.ms",
     ConfigType::kInt,
     "3000",
     {},
     ConfigUse::kHonoured,
     "How long a new group waits for more members, in ms."},
    {"group.max.session.timeout.ms",
     ConfigType::kInt,
     "1800000",
     {},
     ConfigUse::kHonoured,
     "Longest session timeout of a classic group member, in ms."},
    {"group.max.size", ConfigType::kInt, "2147483647", {}, ConfigUse::kHonoured, "Most members of a classic group."},
    {"group.min.session.timeout.ms",
     ConfigType::kInt,
     "6000",
     {},
     ConfigUse::kHonoured,
     "Shortest session timeout of a classic group member, in ms."},
    {"listeners",
     ConfigType::kList,
     "PLAINTEXT://:9092",
     {},
     ConfigUse::kHonoured,
     "The address that this broker listens on."},
    {"log.dirs", ConfigType::kList, "", {}, ConfigUse::kHonoured, "The data directory."},
    {"log.retention.check.interval.ms",
     ConfigType::kLong,
     "300000",
     {},
     ConfigUse::kHonoured,
     "Interval between retention checks, in ms."},
    {"log.retention.hours", ConfigType::kInt, "168", {}, ConfigUse::kHonoured, "log.retention.ms in whole hours."},
    {"node.id", ConfigType::kInt, "-1", {}, ConfigUse::kHonoured, "This broker's node id."},
    {"offset.metadata.max.bytes",
     ConfigType::kInt,
     "4096",
     {},
     ConfigUse::kHonoured,
     "Longest metadata of a committed offset, in bytes."},
    {"offsets.retention.minutes",
     ConfigType::kInt,
     "10080",
     {},
     ConfigUse::kHonoured,
     "How long the offsets of an empty group are kept, in minutes."},
    {"offsets.topic.num.partitions",
     ConfigType::kInt,
     "50",
     {},
     ConfigUse::kHonoured,
     "Partitions of __consumer_offsets when it is created."},
    {"transaction.max.timeout.ms",
     ConfigType::kInt,
     "900000",
     {},
     ConfigUse::kHonoured,
     "Longest transaction timeout that a producer may ask for, in ms."},
    {"transaction.state.log.num.partitions",
     ConfigType::kInt,
     "50",
     {},
     ConfigUse::kHonoured,
     "Partitions of __transaction_state when it is created."},
    {"transactional.id.expiration.ms",
     ConfigType::kInt,
     "604800000",
     {},
     ConfigUse::kHonoured,
     "Time after which an unused transactional id is removed, in ms."},
});

std::vector<ConfigKey> WithSynonyms() {
  std::vector<ConfigKey> keys(kOwnKeys.begin(), kOwnKeys.end());
  for (const ConfigKey& topic_key : TopicConfigKeys()) {
    if (topic_key.broker_name.empty()) continue;
    ConfigKey key = topic_key;
    key.name = topic_key.broker_name;
    key.broker_name = {};
    keys.push_back(key);
  }
  std::sort(keys.begin(), keys.end(), [](const ConfigKey& a, const ConfigKey& b) { return a.name < b.name; });
  return keys;
}

}  // namespace

std::span<const ConfigKey> BrokerConfigKeys() {
  static const std::vector<ConfigKey> kKeys = WithSynonyms();
  return kKeys;
}

}  // namespace chronik::metadata
