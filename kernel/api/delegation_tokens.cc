// SPDX-License-Identifier: Apache-2.0
// The four APIs of delegation tokens (keys 38 to 41). They respond as Apache Kafka does by default, without a secret
// key for tokens. They are advertised because franz-go takes a broker without them for Kafka 1.0.
#include "kernel/api/table.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/create_delegation_token.h"
#include "kernel/protocol/generated/describe_delegation_token.h"
#include "kernel/protocol/generated/expire_delegation_token.h"
#include "kernel/protocol/generated/renew_delegation_token.h"
#include "kernel/security/session.h"

namespace chronik::api {
namespace {

template <class Request, class Response>
void RejectTokenRequest(Call& call) {
  Request request;
  if (!call.Decode(&request)) return;
  const bool anonymous = call.session.principal() == security::kAnonymous;
  Response response;
  response.error_code = protocol::ToInt16(anonymous ? protocol::KafkaError::kDelegationTokenRequestNotAllowed
                                                    : protocol::KafkaError::kDelegationTokenAuthDisabled);
  call.Reply(response);
}

}  // namespace

void HandleCreateDelegationToken(CallPtr call) {
  RejectTokenRequest<protocol::CreateDelegationTokenRequest, protocol::CreateDelegationTokenResponse>(*call);
}

void HandleRenewDelegationToken(CallPtr call) {
  RejectTokenRequest<protocol::RenewDelegationTokenRequest, protocol::RenewDelegationTokenResponse>(*call);
}

void HandleExpireDelegationToken(CallPtr call) {
  RejectTokenRequest<protocol::ExpireDelegationTokenRequest, protocol::ExpireDelegationTokenResponse>(*call);
}

void HandleDescribeDelegationToken(CallPtr call) {
  RejectTokenRequest<protocol::DescribeDelegationTokenRequest, protocol::DescribeDelegationTokenResponse>(*call);
}

}  // namespace chronik::api
