// SPDX-License-Identifier: Apache-2.0
#include "tools/client/kafka_login.h"

#include <sys/random.h>

#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/sasl_authenticate.h"
#include "kernel/protocol/generated/sasl_handshake.h"
#include "tools/client/scram_client.h"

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
  throw SecurityFailure("authentication of user '" + client.username + "' with " + client.mechanism + " at " +
                        connection.server() + " failed: " + why);
}

std::string SendSaslMessage(KafkaConnection& connection, const ClientConfig& client, const std::string& message) {
  const protocol::SaslAuthenticateRequest request{Bytes::Copy(std::string_view(message))};
  const auto response = connection.Call<protocol::SaslAuthenticateResponse>(request);
  if (response.error_code == 0) return std::string(response.auth_bytes.text());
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

void LogInWithScram(KafkaConnection& connection, const ClientConfig& client) {
  const auto digest = client.mechanism == "SCRAM-SHA-256" ? security::Digest::kSha256 : security::Digest::kSha512;
  ScramClient scram(digest, client.username, RandomNonce());
  const Result<std::string> proof = scram.Prove(SendSaslMessage(connection, client, scram.First()), client.password);
  if (!proof.ok()) ThrowLoginFailed(connection, client, proof.error().message);
  if (!scram.Verifies(SendSaslMessage(connection, client, *proof)))
    ThrowLoginFailed(connection, client, "the broker's SCRAM signature is wrong");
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

void LogIn(KafkaConnection& connection, const ClientConfig& client) {
  const protocol::SaslHandshakeResponse response = Handshake(connection, client.mechanism);
  if (!ListenerHasSasl(response))
    ThrowLoginFailed(connection, client, "the listener has no SASL; check security.protocol in --client-config");
  if (response.error_code != 0) {
    std::string offered;
    for (const std::string& mechanism : response.mechanisms) offered += (offered.empty() ? "" : ", ") + mechanism;
    ThrowLoginFailed(connection, client, "the listener offers only " + offered);
  }
  if (client.mechanism != "PLAIN") return LogInWithScram(connection, client);
  SendSaslMessage(connection, client, '\0' + client.username + '\0' + client.password);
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
  if (!needs.empty()) throw SecurityFailure("the listener at " + server + " " + needs + " in --client-config FILE");
}

}  // namespace chronik::client
