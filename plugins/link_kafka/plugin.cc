// SPDX-License-Identifier: Apache-2.0
// link_kafka: reads a link's source with Kafka's protocol.
#include <chronik/sdk/link_source.h>
#include <cstddef>
#include <memory>
#include <vector>

#include "plugins/link_kafka/describe.h"
#include "plugins/link_kafka/fetcher.h"

namespace chronik::link_kafka {
namespace {

class KafkaSession {
 public:
  KafkaSession(const chr_link_settings& settings, SharedTokens& tokens) : source_(settings, tokens) {}

  void Describe(uint32_t parts, const chr_link_listener& listener) { DescribeSource(source_, parts, listener); }

  void Fetch(const chr_link_fetch& fetch, const chr_link_listener& listener) {
    const std::vector<Outcome> outcomes = fetcher_.Fetch(fetch);
    size_t position = 0;
    for (const Outcome& one : outcomes) {
      const chr_link_records records{sizeof records,
                                     one.status,
                                     sdk::ToStr(one.message),
                                     one.route,
                                     0,
                                     one.start,
                                     one.end,
                                     one.batches.abi(),
                                     one.throttled ? CHR_LINK_THROTTLED : 0};
      listener.records(listener.ctx, position++, &records);
    }
  }

  void Interrupt() noexcept { source_.Interrupt(); }

 private:
  SourceCluster source_;
  Fetcher fetcher_{source_};
};

class KafkaSource {
 public:
  using Session = KafkaSession;
  explicit KafkaSource(sdk::Host& /*host*/) {}
  void Start(sdk::NoSink /*sink*/) {}
  void Stop(uint64_t /*timeout_ns*/) {}
  std::unique_ptr<Session> Open(const chr_link_settings& settings) {
    return std::make_unique<Session>(settings, tokens_);
  }

 private:
  SharedTokens tokens_;
};

constexpr sdk::PluginInfo kInfo{
    .id = "chronik.link.kafka", .version = CHRONIK_SDK_VERSION, .vendor = "chronik", .license = "Apache-2.0"};

}  // namespace
}  // namespace chronik::link_kafka

const char* const chronik::client::kClientId = "chronik-link";

CHRONIK_LINK_SOURCE_PLUGIN(chronik::link_kafka::KafkaSource, chronik::link_kafka::kInfo);
