// SPDX-License-Identifier: Apache-2.0
#include "tools/client/kafka_login.h"

#include <sys/random.h>

#include <algorithm>
#include <format>

#include "kernel/base/printable.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/sasl_authenticate.h"
#include "kernel/protocol/generated/sasl_handshake.h"
#include "tools/client/scram_client.h"
#include "tools/client/token_source.h"

namespace chronik::client {
namespace {

protocol::SaslHandshakeResponse Handshake(KafkaConnection& connection, const std::string& mechanism) {
  return connection.Call<protocol::SaslHandshakeResponse>(protocol::SaslHandshakeRequest{mechanism});
}

bool ListenerHasSasl(const protocol::SaslHandshakeResponse& response) {
  return response.error_code == 0 ||
         response.error_code == protocol::ToInt16(protocol::KafkaError::kUnsupportedSaslMechanism);
}

[[noreturn]] void ThrowLoginFailed(const KafkaConnection& connection, const ClientConfig& client,
                                   const std::string& why) {
  const std::string user = client.username.empty() ? "" : " of user '" + client.username + "'";
  throw SecurityFailure(
      std::format("authentication{} with {} at {} failed: {}", user, client.mechanism, connection.server(), why));
}

protocol::SaslAuthenticateResponse SendSaslMessage(KafkaConnection& connection, const ClientConfig& client,
                                                   const std::string& message) {
  const protocol::SaslAuthenticateRequest request{Bytes::Copy(std::string_view(message))};
  auto response = connection.Call<protocol::SaslAuthenticateResponse>(request);
  if (response.error_code == 0) return response;
  const std::string name(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(response.error_code)));
  ThrowLoginFailed(connection, client, response.error_message.value_or(name));
}

std::string RandomNonce() {
  constexpr size_t kNonceBytes = 24;
  std::string bytes(kNonceBytes, '\0');
  if (::getrandom(bytes.data(), bytes.size(), 0) != static_cast<ssize_t>(bytes.size()))
    throw Failure(kFailed, "getrandom failed to provide a SCRAM nonce");
  return security::EncodeBase64(bytes);
}

protocol::SaslAuthenticateResponse LogInWithScram(KafkaConnection& connection, const ClientConfig& client) {
  const auto digest = client.mechanism == "SCRAM-SHA-256" ? security::Digest::kSha256 : security::Digest::kSha512;
  ScramClient scram(digest, client.username, RandomNonce());
  const std::string challenge(SendSaslMessage(connection, client, scram.First()).auth_bytes.text());
  const Result<std::string> proof = scram.Prove(challenge, client.password);
  if (!proof.ok()) ThrowLoginFailed(connection, client, proof.error().message);
  auto last = SendSaslMessage(connection, client, *proof);
  if (!scram.Verifies(std::string(last.auth_bytes.text())))
    ThrowLoginFailed(connection, client, "the broker's SCRAM signature is wrong");
  return last;
}

// A broker rejects a token with a challenge that holds the reason (RFC 7628).
protocol::SaslAuthenticateResponse LogInWithToken(KafkaConnection& connection, const ClientConfig& client) {
  const auto token =
      client.tokens->Get(std::chrono::milliseconds(connection.MillisecondsLeft()), connection.interrupted());
  std::string message = "n,,\1auth=Bearer " + token.value + '\1';
  for (const auto& [name, value] : client.tokens->settings().extensions) message += name + '=' + value + '\1';
  try {
    auto response = SendSaslMessage(connection, client, message + '\1');
    if (response.auth_bytes.empty()) return response;
    ThrowLoginFailed(connection, client, "the broker rejects the token: " + Printable(response.auth_bytes.text()));
  } catch (const SecurityFailure&) {
    client.tokens->Reject(token.value);
    throw;
  }
}

// Returns the broker's last response.
protocol::SaslAuthenticateResponse Authenticate(KafkaConnection& connection, const ClientConfig& client) {
  if (client.tokens) return LogInWithToken(connection, client);
  if (client.mechanism != "PLAIN") return LogInWithScram(connection, client);
  return SendSaslMessage(connection, client, '\0' + client.username + '\0' + client.password);
}

bool ListenerHasTls(const std::string& server, KafkaConnection::Deadline deadline) {
  ClientConfig tls;
  tls.protocol = "ssl";
  try {
    const KafkaConnection connection(server, tls, deadline);
    return true;
  } catch (const UntrustedCertificate&) {
    return true;
  } catch (const Failure&) {
    return false;
  }
}

}  // namespace

KafkaConnection::Deadline LogIn(KafkaConnection& connection, const ClientConfig& client) {
  const protocol::SaslHandshakeResponse response = Handshake(connection, client.mechanism);
  if (!ListenerHasSasl(response))
    ThrowLoginFailed(connection, client, "the listener has no SASL; check security.protocol in --client-config");
  if (response.error_code != 0) {
    std::string offered;
    for (const std::string& mechanism : response.mechanisms) offered += (offered.empty() ? "" : ", ") + mechanism;
    ThrowLoginFailed(connection, client, "the listener offers only " + offered);
  }
  constexpr std::chrono::milliseconds kLifetimeMax = std::chrono::days(365);  // keeps the sum below in range
  const auto began = std::chrono::steady_clock::now();
  const std::chrono::milliseconds lifetime(Authenticate(connection, client).session_lifetime_ms);
  return lifetime.count() > 0 ? began + std::min(lifetime, kLifetimeMax) * 2 / 3 : KafkaConnection::Deadline::max();
}

void DiagnoseDrop(const std::string& server, const ClientConfig& client, KafkaConnection::Deadline deadline) {
  std::string needs;
  try {
    KafkaConnection connection(server, client, deadline);
    if (ListenerHasSasl(Handshake(connection, "PLAIN")) && !client.sasl())
      needs = std::string("needs SASL: use security.protocol=") + (client.tls() ? "sasl_ssl" : "sasl_plaintext");
  } catch (const ConnectionDropped&) {
    if (client.tls()) {
      needs =
          "closes connections after the TLS handshake; it may need a client certificate that it trusts: set "
          "ssl.certificate.location and ssl.key.location";
    } else if (ListenerHasTls(server, deadline)) {
      needs = "needs TLS: use security.protocol=ssl or sasl_ssl";
    }
  } catch (const Failure&) {
    return;  // the broker is gone, which the caller reports
  }
  if (!needs.empty())
    throw SecurityFailure(std::format("the listener at {} {} in --client-config FILE", server, needs));
}

}  // namespace chronik::client
