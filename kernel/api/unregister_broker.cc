// SPDX-License-Identifier: Apache-2.0
// UnregisterBroker (key 64): `kafka-cluster.sh unregister`. It decommissions the broker, so that its replicas are
// rebuilt elsewhere. In Kafka a running broker can register again; here it could not, so it has to be stopped first.

#include <chrono>
#include <cstdint>
#include <format>
#include <string>
#include <utility>

#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/unregister_broker.h"

namespace chronik::api {
namespace {

constexpr std::chrono::seconds kUnregisterTimeout{30};

void ReplyToUnregister(Call& call, const Status& status) {
  protocol::UnregisterBrokerResponse response;
  if (!status.ok()) SetError(response, status.error());
  if (!status.ok() && status.error().code == ErrorCode::kNotFound)
    response.error_code = protocol::ToInt16(protocol::KafkaError::kBrokerIdNotRegistered);
  call.Reply(response);
}

}  // namespace

void HandleUnregisterBroker(CallPtr call) {
  protocol::UnregisterBrokerRequest request;
  if (!call->Decode(&request) || !call->Authorize(protocol::UnregisterBrokerResponse(), kAlterCluster)) return;
  const NodeId node(static_cast<uint64_t>(request.broker_id));
  const std::string name = std::format("broker {}", request.broker_id);
  broker::Broker& broker = call->broker;
  if (broker.cluster.image()->FindBroker(node) == nullptr)
    return ReplyToUnregister(*call, Error{ErrorCode::kNotFound, "there is no " + name});
  if (broker.cluster.IsAlive(node))
    return ReplyToUnregister(
        *call, Error{ErrorCode::kInvalidArgument, name + " is running; stop it, or decommission it with chronikctl"});
  call->access.NoteChange("decommission " + name);
  broker.admin.Decommission(node, kUnregisterTimeout,
                            [call = std::move(call)](const Status& status) { ReplyToUnregister(*call, status); });
}

}  // namespace chronik::api
