// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/kafka.h"

#include <netdb.h>
#include <openssl/x509.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <vector>

#include <chronik/sdk/system_authorities.h>

#include "tools/client/token_source.h"
#include "tools/ctl/connection_guard.h"
#include "tools/ctl/destination.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

// Throws SecurityFailure if a bootstrap server rejects the client's security settings, or WrongDestination.
void ProbeSecurity(const Globals& globals) {
  protocol::MetadataRequest request;
  request.topics.emplace();
  try {
    Ask<protocol::MetadataResponse>(globals, request);
  } catch (const SecurityFailure&) {
    throw;
  } catch (const WrongDestination&) {
    throw;
  } catch (const Failure&) {
    return;  // the broker may still be starting
  }
}

// librdkafka has one pointer for all callbacks of a client.
struct ClientCallbacks {
  static void Delivered(rd_kafka_t* kafka, const rd_kafka_message_t* message, void* callbacks) {
    const auto& self = *static_cast<ClientCallbacks*>(callbacks);
    self.on_delivery(kafka, message, self.opaque);
  }

  static void Throttled(rd_kafka_t* /*kafka*/, const char* /*broker*/, int32_t /*id*/, int pause_ms, void* callbacks) {
    auto& until = static_cast<ClientCallbacks*>(callbacks)->throttled_until;
    if (pause_ms > 0) until = std::max(until, std::chrono::steady_clock::now() + std::chrono::milliseconds(pause_ms));
  }

  static void RefreshToken(rd_kafka_t* kafka, const char* /*config*/, void* callbacks) {
    try {
      static_cast<ClientCallbacks*>(callbacks)->SetToken(kafka);
    } catch (const std::exception& failure) {
      std::fprintf(stderr, "chronikctl: %s; trying again\n", failure.what());
      rd_kafka_oauthbearer_set_token_failure(kafka, failure.what());
    }
  }

  // librdkafka calls this before it connects, and again without a host to free the result.
  static int Resolve(const char* host, const char* port, const addrinfo* hints, addrinfo** result, void* callbacks) {
    if (host == nullptr) {
      ::freeaddrinfo(*result);
      return 0;
    }
    const std::string name = host;
    const std::string address = (name.find(':') != std::string::npos ? "[" + name + "]" : name) + ":" + port;
    if (!static_cast<ClientCallbacks*>(callbacks)->guard->Admits(address)) return EAI_FAIL;
    return ::getaddrinfo(host, port, hints, result);
  }

  void SetToken(rd_kafka_t* kafka) const {
    const auto token = tokens->Get(timeout);
    const auto expires = std::chrono::ceil<std::chrono::milliseconds>(token.expires.time_since_epoch());
    std::vector<const char*> extensions;
    for (const auto& [name, value] : tokens->settings().extensions)
      extensions.insert(extensions.end(), {name.c_str(), value.c_str()});
    char error[512] = "";
    if (rd_kafka_oauthbearer_set_token(kafka, token.value.c_str(), expires.count(),
                                       tokens->settings().client_id.c_str(), extensions.data(), extensions.size(),
                                       error, sizeof error) != RD_KAFKA_RESP_ERR_NO_ERROR)
      throw SecurityFailure(std::string("the token cannot be used: ") + error);
  }

  void* opaque;
  OnDelivery on_delivery;
  std::shared_ptr<client::TokenSource> tokens;
  std::chrono::seconds timeout;
  std::shared_ptr<ConnectionGuard> guard;
  std::chrono::steady_clock::time_point throttled_until = {};
};

// The first token is set here, so that a failure ends the command. Not every command polls, so a thread of librdkafka
// gets the later ones.
void StartTokenRefresh(rd_kafka_t* kafka, const ClientCallbacks& callbacks) {
  callbacks.SetToken(kafka);
  const std::unique_ptr<rd_kafka_error_t, Destroyer<rd_kafka_error_t, rd_kafka_error_destroy>> error(
      rd_kafka_sasl_background_callbacks_enable(kafka));
  if (error) throw Failure(kFailed, rd_kafka_error_string(error.get()));
}

}  // namespace

void ClientDestroyer::operator()(rd_kafka_t* client) const {
  guard->Stop();
  rd_kafka_destroy(client);
}

Client MakeClient(const Globals& globals, rd_kafka_type_t type, std::map<std::string, std::string> config, void* opaque,
                  OnDelivery on_delivery) {
  const auto [servers, destination] = BootstrapWithDestination(globals);
  config["bootstrap.servers"] = servers;
  config.merge(globals.client.Properties());
  if (const char* authorities = sdk::SystemAuthoritiesInsteadOf(X509_get_default_cert_file());
      authorities != nullptr && globals.client.tls())
    config.try_emplace("ssl.ca.location", authorities);
  config["client.id"] = "chronikctl";
  config["log_level"] = "0";
  char error[512] = "";
  rd_kafka_conf_t* const conf = rd_kafka_conf_new();
  for (const auto& [key, value] : config) {
    if (rd_kafka_conf_set(conf, key.c_str(), value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK)
      throw Failure(kUsage, error);
  }
  const auto guard = std::make_shared<ConnectionGuard>(globals, destination.cluster_id);
  const auto callbacks = std::make_shared<ClientCallbacks>(
      ClientCallbacks{opaque, on_delivery, globals.client.tokens, std::chrono::seconds(globals.timeout_s), guard});
  rd_kafka_conf_set_opaque(conf, callbacks.get());
  rd_kafka_conf_set_resolve_cb(conf, &ClientCallbacks::Resolve);
  rd_kafka_conf_set_throttle_cb(conf, &ClientCallbacks::Throttled);
  if (on_delivery != nullptr) rd_kafka_conf_set_dr_msg_cb(conf, &ClientCallbacks::Delivered);
  if (callbacks->tokens) {
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, &ClientCallbacks::RefreshToken);
    rd_kafka_conf_enable_sasl_queue(conf, 1);
  }
  Client client(rd_kafka_new(type, conf, error, sizeof error), {callbacks, guard});
  if (client == nullptr) throw Failure(kFailed, error);
  if (callbacks->tokens) StartTokenRefresh(client.get(), *callbacks);
  return client;
}

std::chrono::steady_clock::time_point ThrottledUntil(const Client& client) {
  return static_cast<const ClientCallbacks*>(rd_kafka_opaque(client.get()))->throttled_until;
}

Metadata ReadMetadata(const Globals& globals, const Client& client) {
  const rd_kafka_metadata_t* metadata = nullptr;
  constexpr int kFirstAttemptMs = 1000;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(globals.timeout_s);
  auto error = rd_kafka_metadata(client.get(), 1, nullptr, &metadata, kFirstAttemptMs);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    // librdkafka retries a failed TLS handshake or login until the timeout, and then reports a transport failure.
    ProbeSecurity(globals);
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    error = rd_kafka_metadata(client.get(), 1, nullptr, &metadata,
                              std::max(static_cast<int>(left.count()), kFirstAttemptMs));
  }
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
    throw Failure(kNotReachable, "no broker answers at " + BootstrapServers(globals) + ": " + rd_kafka_err2str(error) +
                                     "; " + kNoBrokerHint);
  }
  return Metadata(metadata);
}

const rd_kafka_metadata_topic_t& FindTopic(const Globals& globals, const Metadata& metadata, const std::string& topic) {
  for (int i = 0; i < metadata->topic_cnt; ++i) {
    if (metadata->topics[i].topic == topic) return metadata->topics[i];
  }
  ThrowMissingTopic(globals, topic);
}

void ThrowKafka(rd_kafka_resp_err_t error, const std::string& message) {
  switch (error) {
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION: throw Failure(kNotFound, message);
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
    case RD_KAFKA_RESP_ERR__TIMED_OUT: throw Failure(kNotReachable, message);
    default: throw Failure(kFailed, message);
  }
}

}  // namespace chronik::ctl
