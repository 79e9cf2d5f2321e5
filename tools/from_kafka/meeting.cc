// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/meeting.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/metadata/config_value.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

constexpr std::string_view kWithoutId = "new";

int64_t NumberOr(const Draft& draft, const char* name, int64_t otherwise) {
  const Setting* const setting = draft.settings.Find(name);
  return setting != nullptr ? metadata::ParseConfigInteger(setting->value).value_or(otherwise) : otherwise;
}

// The port of the inter-broker listener + 10000, as for chronik's own peers, or the next one that no listener has.
uint16_t PortBetweenNodes(const Draft& draft, uint16_t inter_broker) {
  constexpr int kDistance = 10'000;
  constexpr int kLastPortBelow = 55'000;
  auto port = static_cast<uint16_t>(inter_broker + (inter_broker <= kLastPortBelow ? kDistance : -kDistance));
  while (std::ranges::any_of(draft.listeners, [&port](const auto& listener) { return listener.listen.port == port; }))
    ++port;
  return port;
}

std::string AddressIn(const std::string& broker) { return broker.substr(broker.find('@') + 1); }

// Gives each broker without an id one from 1001 on, as Kafka does. A single broker is node 1.
std::string WithIds(std::vector<std::string> brokers) {
  int next = brokers.size() == 1 ? 1 : 1001;
  const auto has_next = [&next](const std::string& broker) { return broker.starts_with(std::format("{}@", next)); };
  for (std::string& broker : brokers) {
    if (!broker.starts_with(kWithoutId)) continue;
    while (std::ranges::any_of(brokers, has_next)) ++next;
    broker = std::format("{}@{}", next, AddressIn(broker));
  }
  return Joined(brokers, ",");
}

}  // namespace

std::optional<Seeker> SeekerOf(const Inputs& inputs) {
  constexpr int64_t kKafkasTimeoutMs = 18'000;
  Draft draft(inputs);
  const Setting* const connect = draft.settings.Find("zookeeper.connect");
  if (connect == nullptr) return std::nullopt;
  TranslateDirectories(draft);
  TranslateImageVariables(draft);
  TranslateListeners(draft);
  Seeker seeker;
  seeker.id = NodeIdOf(draft);
  const config::Listener* const listener = draft.InterBrokerListener();
  if (!VotersOf(draft).empty() || listener == nullptr || draft.result.refused()) return std::nullopt;
  seeker.address = {listener->advertised.host, PortBetweenNodes(draft, listener->advertised.port)};

  const std::string text(Unquoted(connect->value));
  const size_t chroot = std::min(text.find('/'), text.size());
  for (const std::string& server : Items(text.substr(0, chroot))) {
    const auto address = config::ParseHostPort(server.contains(':') ? server : server + ":2181");
    if (address.ok()) seeker.servers.push_back(*address);
  }
  seeker.znode = "/chronik";
  for (const std::string& folder : Items(text.substr(chroot), '/')) seeker.znode += '-' + folder;
  seeker.timeout = std::chrono::milliseconds(NumberOr(
      draft, "zookeeper.connection.timeout.ms", NumberOr(draft, "zookeeper.session.timeout.ms", kKafkasTimeoutMs)));
  seeker.fewest_brokers = static_cast<size_t>(std::max({int64_t{1}, NumberOr(draft, "default.replication.factor", 1),
                                                        NumberOr(draft, "offsets.topic.replication.factor", 1)}));
  return seeker;
}

std::string NoticeOf(const Seeker& seeker, const std::string& voters) {
  const std::string id = seeker.id ? std::to_string(*seeker.id) : std::string(kWithoutId);
  return id + '@' + seeker.address.ToString() + (voters.empty() ? "" : ' ' + voters);
}

std::optional<uint64_t> IdAmong(const Seeker& seeker, const std::string& voters) {
  for (const std::string& voter : Items(voters)) {
    const std::optional<uint64_t> id = metadata::ParseConfigInteger(voter.substr(0, voter.find('@')));
    if (AddressIn(voter) == seeker.address.ToString() && (!seeker.id || seeker.id == id)) return id;
  }
  return std::nullopt;
}

std::optional<std::string> Meeting::Observe(const std::vector<std::string>& notices,
                                            std::chrono::milliseconds elapsed) {
  const std::string self = NoticeOf(seeker_);
  std::set<std::string> waiting = {self};
  for (const std::string& notice : notices) {
    const std::vector<std::string> words = Items(notice, ' ');
    // A notice of this broker that has voters is from an earlier start.
    if (words.size() == 2 && words[0] != self) return Follow(words[0], words[1]);
    if (words.size() == 1) waiting.insert(words[0]);
  }
  if (std::exchange(waiting_, waiting) != waiting) last_change_ = elapsed;
  if (waiting.size() < seeker_.fewest_brokers) {
    obstacle_ = std::format("the replication factor needs {} brokers, and ZooKeeper has {}", seeker_.fewest_brokers,
                            waiting.size());
    return std::nullopt;
  }
  obstacle_ = "the broker " + Printable(*waiting.begin()) + " has not named the cluster's nodes";
  if (*waiting.begin() != self || elapsed - last_change_ < kQuietTime) return std::nullopt;
  return WithIds({waiting.begin(), waiting.end()});
}

std::optional<std::string> Meeting::Follow(const std::string& broker, const std::string& voters) {
  if (IdAmong(seeker_, voters)) return voters;
  std::vector<std::string> brokers = Items(voters);
  // A single node has no port at which another could join.
  if (brokers.size() == 1) {
    obstacle_ = "the broker " + Printable(broker) + " has already started as a cluster of its own";
    return std::nullopt;
  }
  brokers.push_back(NoticeOf(seeker_));
  return WithIds(std::move(brokers));
}

}  // namespace chronik::from_kafka
