// SPDX-License-Identifier: Apache-2.0
// FindCoordinator (key 10): the broker that leads a group's partition of `__consumer_offsets`; the first one to ask has
// that topic created.
//
// Transactional ids likewise, by `__transaction_state`. While such a partition has no leader the answer is
// COORDINATOR_NOT_AVAILABLE, after which clients ask again.
#include "kernel/protocol/generated/find_coordinator.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/base/log.h"

namespace chronik::api {
namespace {

using protocol::FindCoordinatorRequest;
using protocol::FindCoordinatorResponse;
using protocol::KafkaError;
using Coordinator = FindCoordinatorResponse::Coordinator;

constexpr int16_t kFirstWithKeys = 4;

enum KeyType : int8_t { kGroup = 0, kTransaction = 1 };

Coordinator Refusal(const std::string& key, KafkaError error, std::string why) {
  return {key, -1, "", -1, protocol::ToInt16(error), std::move(why)};
}

std::optional<model::PartitionRef> PartitionOf(const Call& call, const std::string& key, int8_t key_type) {
  return key_type == kTransaction ? call.broker.transactions.TransactionCoordinatorOf(key)
                                  : call.broker.groups.CoordinatorOf(key);
}

Permission PermissionOf(int8_t key_type) {
  return key_type == kTransaction ? kDescribeTransactionalId : kDescribeGroup;
}

Coordinator Find(const Call& call, const std::string& key, int8_t key_type) {
  if (const int16_t denied = call.access.Check(PermissionOf(key_type), key))
    return Refusal(key, static_cast<KafkaError>(denied), kDeniedMessage);
  const auto partition = PartitionOf(call, key, key_type);
  const model::LeaderInfo leader = partition ? call.broker.cluster.leader(partition->group) : model::LeaderInfo{};
  const metadata::ImagePtr image = call.broker.cluster.image();
  const metadata::Broker* node = image->FindBroker(leader.leader);
  if (node == nullptr || !call.broker.cluster.IsAlive(leader.leader))
    return Refusal(key, KafkaError::kCoordinatorNotAvailable, "the coordinator's partition has no leader yet");
  const std::optional<metadata::Endpoint> endpoint = EndpointOf(call, *node);
  if (!endpoint)
    return Refusal(key, KafkaError::kCoordinatorNotAvailable,
                   "the coordinator has no listener " + call.session.listener());
  return {key, static_cast<int32_t>(node->id.value), endpoint->host, endpoint->port, 0, std::nullopt};
}

void Respond(CallPtr call, const std::vector<Coordinator>& found) {
  FindCoordinatorResponse response;
  if (call->version() >= kFirstWithKeys) {
    response.coordinators = found;
  } else {
    const Coordinator& only = found.front();
    response.error_code = only.error_code;
    response.error_message = only.error_message;
    response.node_id = only.node_id;
    response.host = only.host;
    response.port = only.port;
  }
  call->Reply(response);
}

void FindAll(CallPtr call, const std::vector<std::string>& keys, int8_t key_type) {
  std::vector<Coordinator> found;
  found.reserve(keys.size());
  for (const std::string& key : keys) found.push_back(Find(*call, key, key_type));
  Respond(std::move(call), found);
}

void RefuseAll(CallPtr call, const std::vector<std::string>& keys, KafkaError error, const std::string& why) {
  std::vector<Coordinator> refused;
  refused.reserve(keys.size());
  for (const std::string& key : keys) refused.push_back(Refusal(key, error, why));
  Respond(std::move(call), refused);
}

// A client may wait without a word of its own.
void Tell(const Call& call, const std::string& key, const std::string& why) {
  if (!call.services.MayComplain(call.shard)) return;
  std::string shown = key.substr(0, 100);
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  CHRONIK_LOG(kWarn) << "a client asks for the coordinator of '" << shown << "': " << why
                     << " (said once a minute at most)";
}

void RefuseKind(CallPtr call, const std::vector<std::string>& keys, int8_t key_type) {
  const std::string why = "there is no coordinator of type " + std::to_string(key_type);
  Tell(*call, keys.empty() ? "" : keys.front(), why);
  RefuseAll(std::move(call), keys, KafkaError::kInvalidRequest, why);
}

}  // namespace

void HandleFindCoordinator(CallPtr call) {
  FindCoordinatorRequest request;
  if (!call->Decode(&request)) return;
  std::vector<std::string> keys = std::move(request.coordinator_keys);
  if (call->version() < kFirstWithKeys) keys = {std::move(request.key)};
  const int8_t key_type = request.key_type;
  if (key_type != kGroup && key_type != kTransaction) return RefuseKind(std::move(call), keys, key_type);
  const auto allowed = [&](const std::string& key) { return call->access.Allows(PermissionOf(key_type), key); };
  if (std::ranges::none_of(keys, allowed)) return FindAll(std::move(call), keys, key_type);
  // Clients that start together all wait for the new topic. A refused one would join its group a second late.
  const auto has_leader = [&](const std::string& key) {
    const auto partition = PartitionOf(*call, key, key_type);
    return partition && call->broker.cluster.leader(partition->group).leader != NodeId(0);
  };
  if (std::ranges::all_of(keys, has_leader)) return FindAll(std::move(call), keys, key_type);
  broker::Broker& broker = call->broker;
  auto answer = [call = std::move(call), keys = std::move(keys), key_type](const Status& prepared) mutable {
    if (prepared.ok()) return FindAll(std::move(call), keys, key_type);
    RefuseAll(std::move(call), keys, KafkaError::kCoordinatorNotAvailable, prepared.error().message);
  };
  if (key_type == kTransaction) return broker.transactions.PrepareTransactions(std::move(answer));
  broker.groups.PrepareGroups(std::move(answer));
}

}  // namespace chronik::api
