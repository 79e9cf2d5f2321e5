// SPDX-License-Identifier: Apache-2.0
#include "features/diagnostics/node/diagnostics_service.h"

#include <algorithm>
#include <format>
#include <utility>

#include "features/diagnostics/node/refusals.h"
#include "features/diagnostics/pure/names.h"
#include "kernel/api/call.h"
#include "kernel/base/gather.h"
#include "kernel/controller/main/controller.h"
#include "kernel/protocol/chronik_admin.h"
#include "kernel/protocol/errors.h"

namespace chronik::diagnostics {
namespace {

constexpr size_t kKeptMin = 16;
constexpr size_t kKeptMax = 2000;

std::string InMilliseconds(Duration time) { return std::format("{} ms", time / std::chrono::milliseconds(1)); }

std::string_view ClientIdOf(const api::Call& call) {
  return call.header.client_id ? std::string_view(*call.header.client_id).substr(0, ClientTable::kNameBytesMax) : "";
}

// A client reports a closed connection as NETWORK_EXCEPTION. MEMBER_ID_REQUIRED is a step of every join.
int16_t FirstErrorOf(const api::Answer& answer) {
  for (const int16_t code : answer.errors) {
    if (code != protocol::ToInt16(protocol::KafkaError::kMemberIdRequired)) return code;
  }
  return answer.kind == api::Answer::Kind::kClose ? protocol::ToInt16(protocol::KafkaError::kNetworkException)
                                                  : int16_t{0};
}

// A long poll is the client's choice, so only the time beyond it is slow.
Duration Polled(const api::Call& call, Duration served) { return std::min(served, call.times.long_poll); }

struct Stage {
  const char* event;  // if it is the longest
  const char* name;
  Duration time;
};

std::array<Stage, 4> StagesOf(const api::Call& call, Duration served) {
  const api::RequestTimes& times = call.times;
  return {{{"slow_queue", "queue", call.origin.queued},
           {"slow_disk", "disk", times.disk},
           {"slow_replicas", "replicas", times.replicas},
           {"slow_other", "other", served - Polled(call, served) - times.disk - times.replicas}}};
}

}  // namespace

DiagnosticsService::DiagnosticsService(broker::BrokerNode& node, const api::Rows& rows, size_t bytes_max, Duration slow)
    : context_(node.controller().context()),
      rows_(rows),
      slow_(slow),
      events_(context_.executor, *context_.environment.metrics,
              std::clamp(bytes_max / 2 / kSubjectKinds.size() / EventLog::kEntryBytes, kKeptMin, kKeptMax)) {
  const size_t shards = context_.shards.size();
  for (size_t i = 0; i < shards; ++i)
    tables_.emplace_back(std::clamp(bytes_max / 3 / shards / ClientTable::kClientBytes, kKeptMin, kKeptMax));
}

void DiagnosticsService::OnAnswered(const api::Call& call, const api::Answer& answer) {
  const Instant now = call.services.Now(call.shard);
  const Duration served = now - call.times.began;
  if (call.reader.position() == 0) return;  // a bare SASL message has no header
  tables_[call.shard.value].Note({.session = call.origin.session,
                                  .peer = call.origin.peer,
                                  .client_id = ClientIdOf(call),
                                  .api = call.header.api_key,
                                  .received_bytes = call.reader.position() + call.reader.remaining(),
                                  .sent_bytes = answer.frame.size(),
                                  .error = FirstErrorOf(answer),
                                  .throttled = answer.throttled,
                                  .topic = call.times.slowest ? call.times.slowest->topic : TopicId()},
                                 now);
  if (auto refusal = RefusalOf(call, answer, ClientIdOf(call), context_.settings)) events_.Record(*std::move(refusal));
  CHRONIK_LOG(kDebug) << "client '" << Printable(ClientIdOf(call))
                      << "': " << Printable(Describe(call, answer, served));
  if (call.origin.queued + served - Polled(call, served) < slow_ || WaitsByDesign(call.header.api_key)) return;
  const Stage longest = std::ranges::max(StagesOf(call, served), {}, &Stage::time);
  events_.Record({{"request", longest.event}, std::string(ClientIdOf(call)), Describe(call, answer, served)});
}

// This comes before the elections that follow from it.
void DiagnosticsService::OnPeerDown(NodeId peer) {
  if (!context_.stopping())
    events_.Record(
        {{"node", "disconnected"}, std::to_string(peer.value), "the node has stopped, or cannot be reached from here"});
}

// JoinGroup and SyncGroup wait for the other members, and admin commands for whatever they have begun.
bool DiagnosticsService::WaitsByDesign(int16_t key) const {
  const api::ApiEntry* const api = rows_.Find(key);
  return api == nullptr || !api->cost.held_until_answer;
}

std::string DiagnosticsService::Describe(const api::Call& call, const api::Answer& answer, Duration served) const {
  std::string text = std::format("{} v{}", ApiName(call.header.api_key), call.version());
  if (const auto& slowest = call.times.slowest) {
    if (const metadata::TopicPtr topic = call.broker.cluster.image()->FindTopic(slowest->topic))
      text += std::format(" to {}-{}", topic->name, slowest->partition.value);
  }
  text += " took " + InMilliseconds(call.origin.queued + served);
  for (const Stage& stage : StagesOf(call, served)) {
    if (stage.time >= std::chrono::milliseconds(1))
      text += std::format(", {} {}", stage.name, InMilliseconds(stage.time));
  }
  if (call.times.long_poll > Duration(0)) text += ", long poll up to " + InMilliseconds(call.times.long_poll);
  if (answer.throttled > Duration(0)) text += ", throttled for " + InMilliseconds(answer.throttled);
  for (const int16_t code : answer.errors)
    text.append("; ").append(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(code)));
  return std::format("{}; {} at {}", text, call.session.principal(), call.origin.peer);
}

std::string DiagnosticsService::ApiName(int16_t key) const {
  if (const api::ApiEntry* const api = rows_.Find(key)) return std::string(api->name);
  return key == protocol::ChronikAdminRequest::kApiKey ? "ChronikAdmin" : std::format("key {}", key);
}

void DiagnosticsService::Collect(List list, Callback<std::vector<std::vector<ClientRow>>> done) {
  Executor& reports = *context_.environment.reports;
  reports.Post([this, list, &reports, done = std::move(done)]() mutable {
    GatherAll(tables_.size(), std::move(done), [&](size_t i, Callback<std::vector<ClientRow>> slot) {
      Executor& shard = *context_.environment.shards[i];
      CallOn(shard, reports, std::move(slot), [this, list, i, &shard](auto answer) {
        std::vector<ClientRow> rows = (tables_[i].*list)(shard.Now());
        for (ClientRow& row : rows) {
          if (const metadata::TopicPtr topic = context_.states[i].image->FindTopic(row.topic_id))
            row.topic = topic->name;
        }
        answer(std::move(rows));
      });
    });
  });
}

}  // namespace chronik::diagnostics
