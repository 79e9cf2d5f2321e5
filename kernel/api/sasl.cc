// SPDX-License-Identifier: Apache-2.0
// SaslHandshake (key 17) and SaslAuthenticate (key 36): they drive the connection's security::Session.
#include <algorithm>
#include <utility>
#include <variant>

#include "kernel/api/standing.h"
#include "kernel/api/table.h"
#include "kernel/base/log.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/sasl_authenticate.h"
#include "kernel/protocol/generated/sasl_handshake.h"

namespace chronik::api {
namespace {

using protocol::KafkaError;
using security::Session;

std::string MakeNonce(const Services& services) {
  constexpr int kRandomWords = 5;
  std::string nonce;
  for (int i = 0; i < kRandomWords; ++i) nonce += std::to_string(services.Random());
  return nonce;
}

KafkaError BeginExchange(Call& call, const std::string& name) {
  const SecurityServices& security = call.services.security();
  const std::optional<security::Mechanism> mechanism = security::MechanismNamed(name);
  if (!mechanism || std::ranges::count(security.MechanismsOf(call.session.listener()), *mechanism) == 0) {
    (void)call.session.Fail(security::Refusal("the SASL mechanism '" + name + "' is not enabled"));
    return KafkaError::kUnsupportedSaslMechanism;
  }
  const Status begun =
      call.session.Begin({*mechanism, call.version() == 0, MakeNonce(call.services), security.max_session_lifetime});
  return begun.ok() ? KafkaError::kNone : KafkaError::kIllegalSaslState;
}

void SendMessage(Call& call, bool bare, const std::string& message, std::optional<Duration> lifetime) {
  if (bare) {
    protocol::FrameWriter frame;
    frame.writer().Append(Bytes::Copy(message));
    return call.ReplyEncoded(std::move(frame).Finish(), nullptr);
  }
  protocol::SaslAuthenticateResponse response;
  response.auth_bytes = Bytes::Copy(message);
  if (lifetime) response.session_lifetime_ms = std::chrono::ceil<std::chrono::milliseconds>(*lifetime).count();
  call.Reply(response);
}

// Clients give up at SASL_AUTHENTICATION_FAILED, so credentials that could not be checked only close the connection.
// The client is not told the reason, which would show whether a user exists.
void SendFailure(Call& call, bool bare, const Error& error) {
  if (bare || error.code != ErrorCode::kUnauthorized) return call.Close(error.message);
  protocol::SaslAuthenticateResponse response;
  response.error_code = protocol::ToInt16(KafkaError::kSaslAuthenticationFailed);
  response.error_message = "Authentication failed: invalid credentials with SASL mechanism " +
                           std::string(security::MechanismName(call.session.mechanism()));
  call.Reply(response);
}

security::Credentials WithListenersUser(const SecurityServices& security, security::Credentials credentials) {
  const auto own = security.listeners.find(credentials.listener);
  if (credentials.mechanism != security::Mechanism::kPlain || own == security.listeners.end()) return credentials;
  const auto& users = own->second.plain_users;
  if (users.empty()) return credentials;
  const auto user = users.find(credentials.user);
  credentials.stored = user != users.end() ? user->second : metadata::ClientState::Credentials();
  return credentials;
}

void TakeStep(CallPtr call, bool bare, Session::Step step) {
  // With old metadata, a refusal may be as wrong as a success. The principal of a token is known only after a success.
  const bool decides =
      call->session.mechanism() != security::Mechanism::kOAuthBearer || std::holds_alternative<Session::Success>(step);
  if (decides && !LeaseCovers(*call, call->services.Now(call->shard))) return CloseForEndedLease(*call);
  if (const auto* challenge = std::get_if<Session::Challenge>(&step))
    return SendMessage(*call, bare, challenge->message, std::nullopt);
  if (const auto* success = std::get_if<Session::Success>(&step))
    return SendMessage(*call, bare, success->message, success->lifetime);
  if (const auto* error = std::get_if<Error>(&step)) return SendFailure(*call, bare, *error);
  security::CredentialChecker& checker = *call->services.security().checker;
  const ShardId shard = call->shard;
  security::Credentials credentials =
      WithListenersUser(call->services.security(), std::get<security::Credentials>(std::move(step)));
  checker.Check(std::move(credentials), shard,
                [call = std::move(call), bare](const Result<security::Identity>& identity) mutable {
                  Session::Step next = call->session.OnChecked(identity, call->services.Now(call->shard));
                  TakeStep(std::move(call), bare, std::move(next));
                });
}

void FeedSession(CallPtr call, bool bare, std::string_view message) {
  Session::Step step = call->session.Feed(message, *call->broker.cluster.image(), call->services.Now(call->shard));
  TakeStep(std::move(call), bare, std::move(step));
}

}  // namespace

void HandleSaslHandshake(CallPtr call) {
  protocol::SaslHandshakeRequest request;
  if (!call->Decode(&request)) return;
  protocol::SaslHandshakeResponse response;
  if (call->session.state() == Session::State::kFixed) {
    if (call->services.MayComplain(call->shard)) {
      CHRONIK_LOG(kWarn) << "the client " << call->origin.peer
                         << " wants to authenticate with SASL, which the listener " << call->session.listener()
                         << " does not have (said once a minute at most)";
    }
    response.error_code = protocol::ToInt16(KafkaError::kIllegalSaslState);
    return call->Reply(response);
  }
  response.error_code = protocol::ToInt16(BeginExchange(*call, request.mechanism));
  for (const security::Mechanism mechanism : call->services.security().MechanismsOf(call->session.listener()))
    response.mechanisms.emplace_back(security::MechanismName(mechanism));
  call->Reply(response);
}

void HandleSaslAuthenticate(CallPtr call) {
  protocol::SaslAuthenticateRequest request;
  if (!call->Decode(&request)) return;
  const Session::State state = call->session.state();
  if (state == Session::State::kExchanging) return FeedSession(std::move(call), false, request.auth_bytes.text());
  protocol::SaslAuthenticateResponse response;
  response.error_code = protocol::ToInt16(KafkaError::kIllegalSaslState);
  response.error_message = "SaslAuthenticate needs a SASL listener and a SaslHandshake before it";
  if (state != Session::State::kFixed) (void)call->session.Fail(security::Refusal(*response.error_message));
  call->Reply(response);
}

void HandleBareSaslMessage(CallPtr call, std::string_view message) { FeedSession(std::move(call), true, message); }

}  // namespace chronik::api
